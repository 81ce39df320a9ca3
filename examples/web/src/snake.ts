/** Snake for two, over a stream. The challenger runs the game, and the other tab only steers. */

import type { Stream } from "tom-sdk";
import { dialog } from "./dialogs/dialog.js";
import { button, el } from "./dom.js";
import type { Model } from "./model.js";
import { patiently } from "./patiently.js";

const SERVICE = "org.tom.page.snake";
const SIDE = 20;
const STEP_MS = 160;
const COLOURS = ["#4c8dff", "#ffa94d", "#5fd38d"];
const DIRECTIONS = [
  { label: "←", name: "Left", keys: ["ArrowLeft", "a"], x: -1, y: 0 },
  { label: "↑", name: "Up", keys: ["ArrowUp", "w"], x: 0, y: -1 },
  { label: "→", name: "Right", keys: ["ArrowRight", "d"], x: 1, y: 0 },
  { label: "↓", name: "Down", keys: ["ArrowDown", "s"], x: 0, y: 1 },
];

/** A frame has a byte for each cell: 0, a player's number, or FOOD. Its last byte has a bit for each who has crashed. */
const [FOOD, FRAME] = [3, SIDE * SIDE + 1];

class Game {
  readonly players = [
    { body: [125, 124, 123], going: 2, wants: 2 },
    { body: [274, 275, 276], going: 0, wants: 0 },
  ];
  #food = 210;

  steer(player: number, direction: number): void {
    const snake = this.players[player];
    if (snake && direction < 4 && direction !== (snake.going + 2) % 4) snake.wants = direction;
  }

  /** The edges wrap around. */
  step(): Uint8Array {
    for (const snake of this.players) {
      snake.going = snake.wants;
      const [head = 0, { x, y } = { x: 0, y: 0 }] = [snake.body[0], DIRECTIONS[snake.going]];
      snake.body.unshift(((head + x + SIDE) % SIDE) + SIDE * ((Math.floor(head / SIDE) + y + SIDE) % SIDE));
      if (snake.body[0] === this.#food) this.#food = Math.floor(Math.random() * SIDE * SIDE);
      else snake.body.pop();
    }
    const [frame, taken] = [new Uint8Array(FRAME), this.players.flatMap(({ body }) => body)];
    frame[this.#food] = FOOD;
    let crashed = 0;
    this.players.forEach(({ body }, player) => {
      for (const cell of body) frame[cell] = player + 1;
      if (taken.filter((cell) => cell === body[0]).length > 1) crashed |= 1 << player;
    });
    return frame.fill(crashed, -1);
  }
}

function board(title: string, player: number, steer: (direction: number) => void) {
  const canvas = el("canvas", { width: 20 * SIDE, height: 20 * SIDE, role: "img", ariaLabel: "The board" });
  const note = el("p", { role: "status" }, "Waiting for the other player…");
  const pad = DIRECTIONS.map(({ label, name }, at) =>
    Object.assign(
      button(label, () => steer(at)),
      { ariaLabel: name },
    ),
  );
  const made = dialog(title, [canvas, note, el("div", { className: "row pad" }, ...pad)]);
  made.onkeydown = (event) => {
    const direction = DIRECTIONS.findIndex(({ keys }) => keys.includes(event.key));
    if (direction < 0) return;
    event.preventDefault();
    steer(direction);
  };
  const context = canvas.getContext("2d") as CanvasRenderingContext2D;
  const draw = (frame: Uint8Array) => {
    context.fillStyle = "#10151d";
    context.fillRect(0, 0, canvas.width, canvas.height);
    frame.subarray(0, -1).forEach((what, cell) => {
      context.fillStyle = COLOURS[what - 1] ?? "#182130";
      context.fillRect(20 * (cell % SIDE) + 1, 20 * Math.floor(cell / SIDE) + 1, 18, 18);
    });
  };
  draw(new Uint8Array(FRAME));
  return {
    made,
    note,
    /** Returns whether the game goes on. */
    show(frame: Uint8Array): boolean {
      const crashed = frame.at(-1) ?? 0;
      const ending = crashed === 3 ? "A draw." : crashed & (1 << player) ? "You lose." : "You win!";
      draw(frame);
      note.textContent = crashed ? ending : `You are ${player ? "orange" : "blue"}. Steer with the arrow keys.`;
      return !crashed;
    },
  };
}

export async function challenge(model: Model, peer: string): Promise<void> {
  const game = new Game();
  const { made, note, show } = board(`Snake with ${model.names.labelOf(peer)}`, 0, (direction) =>
    game.steer(0, direction),
  );
  try {
    const { readable, writable } = await model.tom.openStream(SERVICE, { to: [peer] });
    const [reader, writer] = [readable.getReader(), writable.getWriter()];
    const leave = () => writer.abort();
    made.open ? made.addEventListener("close", leave) : await leave();
    // The first byte says that the other player is ready.
    await reader.read();
    const listen = async () => {
      for (let it = await reader.read(); !it.done; it = await reader.read()) game.steer(1, it.value.at(-1) ?? 4);
    };
    listen().catch(() => {});
    for (let goesOn = true; goesOn; await new Promise((resolve) => setTimeout(resolve, STEP_MS))) {
      const frame = game.step();
      await writer.write(frame);
      goesOn = show(frame);
    }
  } catch {
    note.textContent = "The other player is not there, or has left.";
  }
}

async function play(title: string, { readable, writable }: Stream): Promise<void> {
  const [reader, writer] = [readable.getReader(), writable.getWriter()];
  const steer = (direction: number) => void writer.write(Uint8Array.of(direction)).catch(() => {});
  const { made, note, show } = board(title, 1, steer);
  made.addEventListener("close", () => writer.abort());
  steer(0);
  for (let bytes: number[] = []; ; ) {
    const read = await reader.read().catch(() => undefined);
    if (!read?.value) return note.replaceChildren("The other player has left.");
    bytes = bytes.concat(Array.from(read.value));
    while (bytes.length >= FRAME) if (!show(Uint8Array.from(bytes.splice(0, FRAME)))) return;
  }
}

/** Anybody can challenge, so that only asks, and never over another dialog or twice in a row. */
export async function takeChallenges(model: Model): Promise<void> {
  let quietUntil = 0;
  function ask(stream: Stream): void {
    if (document.querySelector("dialog") || performance.now() < quietUntil) return void stream.readable.cancel();
    const name = model.names.labelOf(stream.peer);
    const asked = dialog(
      `${name} wants to play Snake`,
      [],
      button("Play", () => asked.close("play"), "primary"),
    );
    asked.addEventListener("close", () => {
      if (asked.returnValue) return play(`Snake with ${name}`, stream);
      quietUntil = performance.now() + 60_000;
      return stream.readable.cancel();
    });
  }
  // Another tab of this page may take them already.
  await patiently(() => model.tom.serve(SERVICE, { public: true, onStream: ask })).catch(() => {});
}
