/** Numbers and times, for people. */

import { el } from "./dom.js";

const DATE_AND_TIME = new Intl.DateTimeFormat([], { dateStyle: "medium", timeStyle: "short" });
const TIME = new Intl.DateTimeFormat([], { timeStyle: "short" });
const DATE = new Intl.DateTimeFormat([], { dateStyle: "short" });

export const count = (number: number, thing: string) => `${number} ${thing}${number === 1 ? "" : "s"}`;

export function size(bytes: number): string {
  const power = Math.min(Math.floor(Math.log10(bytes || 1) / 3), 3);
  return `${+(bytes / 1_000 ** power).toFixed(1)} ${["B", "kB", "MB", "GB"][power]}`;
}

export const dateAndTime = (time: number) => DATE_AND_TIME.format(time);

export const stamp = (time: number) => el("time", { dateTime: new Date(time).toISOString() }, dateAndTime(time));

/** The time if it was today, and else the date. */
export const dateOrTime = (time: number) => (DATE.format(time) === DATE.format(Date.now()) ? TIME : DATE).format(time);
