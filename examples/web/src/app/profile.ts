/** What the user has chosen when joining. */

export interface Profile {
  name: string;
  /** Whether other tabs may learn this one's IP address. */
  direct: boolean;
}

export const loadProfile = (): Profile | null => JSON.parse(localStorage.getItem("self") ?? "null");

export const saveProfile = (profile: Profile) => localStorage.setItem("self", JSON.stringify(profile));
