/** Parses options like Apache Kafka's tools: `--topic orders`, `--topic=orders`, or an unambiguous prefix. */
import { CliError } from '@ottla/host/process'

export interface OptionNames {
  /** Options without a value. */
  readonly flags: readonly string[]
  /** Options with a value. They may be repeated. */
  readonly values: readonly string[]
}

export class ToolOptions {
  readonly #given = new Map<string, string[]>()

  /** Throws CliError for an argument that the tool does not know. */
  constructor(args: readonly string[], { flags, values }: OptionNames) {
    const names = [...flags, ...values]
    for (let at = 0; at < args.length; at++) {
      const argument = args[at]!
      const [, typed, value] = /^--?([^=]+)(?:=(.*))?$/s.exec(argument) ?? []
      if (typed === undefined) throw new CliError(`${argument}: write options as --name value`)
      const name = fullName(typed, names)
      if (flags.includes(name)) this.#add(name)
      else if (value !== undefined) this.#add(name, value)
      else if (at + 1 < args.length) this.#add(name, args[++at]!)
      else throw new CliError(`Option ${name} requires an argument`)
    }
  }

  #add(name: string, ...values: readonly string[]): void {
    this.#given.set(name, [...(this.#given.get(name) ?? []), ...values])
  }

  has(name: string): boolean {
    return this.#given.has(name)
  }

  all(name: string): readonly string[] {
    return this.#given.get(name) ?? []
  }

  value(name: string): string | undefined {
    return this.all(name).at(-1)
  }

  /** Throws CliError if the option is missing. */
  required(name: string): string {
    const value = this.value(name)
    if (value === undefined) throw new CliError(`Missing required argument "[${name}]"`)
    return value
  }

  /** Throws CliError if the value is not an integer. */
  number(name: string): number | undefined {
    const value = this.value(name)
    if (value === undefined || /^-?\d{1,15}$/.test(value)) return value === undefined ? undefined : Number(value)
    throw new CliError(`Cannot parse argument '${value}' of option ${name}`)
  }

  /** Returns the action that the user has chosen. Throws CliError unless there is exactly one. */
  action<A extends string>(actions: readonly A[]): A {
    const chosen = actions.filter((action) => this.has(action))
    if (chosen.length === 1) return chosen[0]!
    throw new CliError(`Command must include exactly one action: ${actions.map((action) => `--${action}`).join(', ')}`)
  }

  /** The `key=value` pairs of some options. */
  pairs(...names: readonly string[]): Map<string, string> {
    return new Map(
      names
        .flatMap((name) => this.all(name))
        .map((pair) => {
          const at = pair.indexOf('=')
          return at < 0 ? [pair, ''] : [pair.slice(0, at), pair.slice(at + 1)]
        }),
    )
  }
}

function fullName(typed: string, names: readonly string[]): string {
  if (names.includes(typed)) return typed
  const fitting = names.filter((name) => name.startsWith(typed))
  if (fitting.length === 1) return fitting[0]!
  const which = fitting.length === 0 ? '' : `. It may be ${fitting.map((name) => `--${name}`).join(' or ')}`
  throw new CliError(`${typed} is not a recognized option${which}`)
}
