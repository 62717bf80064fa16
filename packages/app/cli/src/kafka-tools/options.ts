/** Parses options like Apache Kafka's tools: `--topic orders`, `--topic=orders`, or an unambiguous prefix. */
import { CliError } from '@ottla/host/process'

export interface OptionNames {
  /** Options without a value. */
  readonly flags: readonly string[]
  /** Options with a value. They may be repeated. */
  readonly values: readonly string[]
  /** Words without dashes, such as subcommands. They are queried like flags. */
  readonly commands?: readonly string[]
  /** Maps short and former names to options. */
  readonly aliases?: Readonly<Record<string, string>>
}

export class ToolOptions {
  /** In the order of the command line. A flag's value is ''. */
  readonly #given: { readonly name: string; readonly value: string }[] = []
  readonly #commands: readonly string[]

  /** Throws CliError for an argument that the tool does not know. */
  constructor(args: readonly string[], { flags, values, commands = [], aliases = {} }: OptionNames) {
    this.#commands = commands
    const names = [...flags, ...values]
    for (let at = 0; at < args.length; at++) {
      const argument = args[at]!
      if (commands.includes(argument)) {
        this.#add(argument)
        continue
      }
      const [, typed, value] = /^--?([^=]+)(?:=(.*))?$/s.exec(argument) ?? []
      if (typed === undefined) throw new CliError(`${argument} is not a supported command or option. --help lists them`)
      const name = Object.hasOwn(aliases, typed) ? aliases[typed]! : fullName(typed, names)
      if (flags.includes(name)) this.#add(name)
      else if (value !== undefined) this.#add(name, value)
      else if (at + 1 < args.length) this.#add(name, args[++at]!)
      else throw new CliError(`Option ${name} requires an argument`)
    }
  }

  #add(name: string, value = ''): void {
    this.#given.push({ name, value })
  }

  has(name: string): boolean {
    return this.#given.some((option) => option.name === name)
  }

  all(...names: readonly string[]): readonly string[] {
    return this.#given.filter(({ name }) => names.includes(name)).map(({ value }) => value)
  }

  /** Throws CliError if the option is repeated with different values. */
  value(name: string): string | undefined {
    const [value, ...others] = new Set(this.all(name))
    if (others.length > 0) throw new CliError(`Found multiple arguments for option ${name}, which takes only one`)
    return value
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
    return value === undefined ? undefined : parseInteger(name, value)
  }

  requiredNumber(name: string): number {
    return parseInteger(name, this.required(name))
  }

  /** A comma-separated list of integers. */
  numbers(name: string): number[] | undefined {
    return this.value(name)
      ?.split(',')
      .map((text) => parseInteger(name, text.trim()))
  }

  /** Throws CliError if `name` is given without any of `others`. */
  needs(name: string, others: readonly string[]): void {
    if (!this.has(name) || others.some((other) => this.has(other))) return
    throw new CliError(`With --${name} you must specify ${others.map((other) => `--${other}`).join(' or ')}`)
  }

  /** Throws CliError if `name` is given with one of `others`. */
  exclude(name: string, others: readonly string[]): void {
    const conflict = others.find((other) => this.has(other))
    if (this.has(name) && conflict !== undefined) throw new CliError(`--${name} cannot be used with --${conflict}`)
  }

  /** Returns the action that the user has chosen. Throws CliError unless there is exactly one. */
  action<A extends string>(actions: readonly A[]): A {
    const chosen = actions.filter((action) => this.has(action))
    if (chosen.length === 1) return chosen[0]!
    const names = actions.map((action) => (this.#commands.includes(action) ? action : `--${action}`))
    throw new CliError(`Command must include exactly one action: ${names.join(', ')}`)
  }

  /** The `key=value` pairs of some options. */
  pairs(...names: readonly string[]): Map<string, string> {
    return new Map(
      this.all(...names).map((pair) => {
        const at = pair.indexOf('=')
        return at < 0 ? [pair, ''] : [pair.slice(0, at), pair.slice(at + 1)]
      }),
    )
  }
}

export function parseInteger(name: string, value: string): number {
  if (/^-?\d{1,15}$/.test(value)) return Number(value)
  throw new CliError(`Cannot parse argument '${value}' of option ${name}`)
}

function fullName(typed: string, names: readonly string[]): string {
  if (names.includes(typed)) return typed
  const fitting = names.filter((name) => name.startsWith(typed))
  if (fitting.length === 1) return fitting[0]!
  const which = fitting.length === 0 ? '' : `. It may be ${fitting.map((name) => `--${name}`).join(' or ')}`
  throw new CliError(`${typed} is not a recognized option${which}`)
}

/** Accepts both DescribeConfigs and DESCRIBE_CONFIGS. */
export function parseChoice<T extends string>(text: string, choices: readonly T[], what: string): T {
  const normalize = (name: string): string => name.toLowerCase().replaceAll(/[-_ ]/g, '')
  const choice = choices.find((name) => normalize(name) === normalize(text))
  if (choice === undefined) throw new CliError(`${text} is not ${what}. Choose from ${choices.join(', ')}`)
  return choice
}
