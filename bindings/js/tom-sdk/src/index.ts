/** ToM in two lines: `const tom = await connect(invite)`, then `await tom.send(to, "hi")`. */

export {
  type Answer,
  type api,
  type Broadcast,
  ClosedError,
  CodedError,
  fromHex,
  type Message,
  RequestError,
  toHex,
} from "tom-protocol";
export type { Options } from "./backend.js";
export type { Files } from "./files.js";
export type { Group, Post } from "./groups.js";
export type { Room, RoomMessage, RoomOptions } from "./room/room.js";
export { UnprovenError } from "./sends.js";
export {
  type Call,
  type CallOptions,
  RefusedError,
  type ServeOptions,
  type Service,
  ServiceError,
  type Stream,
  UnknownOutcomeError,
} from "./services.js";
export { connect, type SendOptions, type Tom } from "./tom.js";
export type { Publication, Topic } from "./topics.js";
