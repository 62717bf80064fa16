import type { RegistryClient } from '@ottla/schema'
import type { Caller } from '../callers.ts'

const KEEP_MS = 5000
const MAX_ANSWERS = 1000

type Answers = Map<string, { readonly atMs: number; readonly answer: Promise<unknown> }>

const answers = new WeakMap<RegistryClient, Answers>()

/** Keeps an answer of the caller's registry for some seconds. It is for those that can change, such as "not found". */
export function remembered<T>(caller: Caller, question: string, ask: () => Promise<T>): Promise<T> {
  const registry = caller.registry!
  const nowMs = caller.kafka.engine.world.clock.monotonic()
  let kept = answers.get(registry)
  if (kept === undefined || kept.size >= MAX_ANSWERS) answers.set(registry, (kept = new Map() as Answers))
  const known = kept.get(question)
  if (known !== undefined && nowMs - known.atMs < KEEP_MS) return known.answer as Promise<T>
  const answer = ask()
  kept.set(question, { atMs: nowMs, answer })
  return answer
}
