import { RegistryError } from '../errors.ts'

/** Counts keys. Each producer can add some, so a subject gets at most half of the room that the others have left. */
export class Room {
  readonly #max: number
  readonly #advice: string
  readonly #bySubject = new Map<string, number>()
  #all = 0

  constructor(max: number, advice: string) {
    this.#max = max
    this.#advice = advice
  }

  count(subject: string, change: number): void {
    const own = (this.#bySubject.get(subject) ?? 0) + change
    this.#all += change
    if (own === 0) this.#bySubject.delete(subject)
    else this.#bySubject.set(subject, own)
  }

  /** Throws RegistryError if the subject may not get another key. */
  check(subject: string): void {
    const own = this.#bySubject.get(subject) ?? 0
    if (own < this.#max - this.#all) return
    const state = `It has ${own}, and the registry has ${this.#all} of at most ${this.#max}`
    throw new RegistryError(40972, `There is no room for another key of '${subject}'. ${state}. ${this.#advice}`)
  }
}
