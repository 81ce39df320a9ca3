import { tell } from "./messages.js";

// `connect` of tom-sdk sends this event. Any script of the page can.
addEventListener("tom-connected", () => tell({ claim: true }));
