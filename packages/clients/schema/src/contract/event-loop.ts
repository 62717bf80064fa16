/** Rules consume real CPU time, so they yield to the real event loop. */

export const monotonicMs = (): number => performance.now()

export const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 0))
