import { ClosedError } from "tom-sdk";

const MAX_TRIES = 5;

/** Repeats `work` if the tab that runs the node closes meanwhile. Doing it twice must do no harm. */
export async function patiently<T>(work: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof ClosedError) || tries === MAX_TRIES) throw error;
    }
  }
}
