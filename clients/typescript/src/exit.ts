// What becomes of seats when the program ends. The listeners are there only while it has some.

import type { Keeper } from './keeper.js';

/** The keepers that have seats to return. */
const unfinished = new Set<Keeper>();

export const program = {
  /** An uncaught error is being handled, or is ending the program. */
  crashing: false,
  /** The event loop runs no more. */
  exiting: false,
};

const listeners = Object.entries({
  /** Node emits this again after the work that it starts. By then those keepers have left. */
  beforeExit(): void {
    for (const keeper of unfinished) if (keeper.settings.returnAtExit) void keeper.returnAll();
  },

  /** Unlike a listener of `uncaughtException`, it changes nothing. Callbacks run only if the program survives. */
  uncaughtExceptionMonitor(): void {
    program.crashing = true;
    // Either may be the first: after an error, Node leaves the ticks until another callback has run.
    for (const later of [process.nextTick, setImmediate]) later(() => (program.crashing = false));
  },

  exit(): void {
    program.exiting = true;
    for (const keeper of unfinished) if (keeper.settings.returnAtExit || keeper.returning) void keeper.returnAll();
  },
});

const events: NodeJS.EventEmitter = process;

export function enlist(keeper: Keeper): void {
  if (unfinished.size === 0) {
    // The program's own listeners may close a client, which must know by then how the program ends.
    for (const [event, listener] of listeners) events[event === 'beforeExit' ? 'on' : 'prependListener'](event, listener);
  }
  unfinished.add(keeper);
}

/** Reports whether the keeper was enlisted. */
export function leave(keeper: Keeper): boolean {
  if (!unfinished.delete(keeper)) return false;
  if (unfinished.size === 0) for (const [event, listener] of listeners) events.off(event, listener);
  return true;
}
