/** Executes a schema's rules. Input and output are encoded, so callers can use any value representation. */
import type { RegistryConnection } from '@ottla/base'
import type { Keys } from '../encryption/keys.ts'
import { SchemaError } from '../format.ts'
import { decodeValue, type Framed } from '../serde/decode.ts'
import { encodeValue } from '../serde/encode.ts'
import type { KnownSchema, RegistryClient } from '../serde/registry-client.ts'
import { budgetForData, withBudget } from '../work.ts'
import { Actions, type Erasure, type RuleContext, subjectOf } from './actions.ts'
import { checkEncryptedFields } from './check.ts'
import type { SchemaRoot } from './fields.ts'
import { lazily, Pending, whenReady } from './pending.ts'
import { RuleBudget } from './rule-budget.ts'
import { isEncryption, RULE_WORK, type Rule, RuleError, rulesFor } from './rule-set.ts'
import { redactError, redactedText } from './secrets.ts'

/** A rule with its compiled expression. The value of ENCRYPT_PAYLOAD is the encoded data. */
interface Step {
  readonly rule: Rule
  readonly run: (schemaRoot: SchemaRoot, value: unknown, context: RuleContext, erasure: Erasure) => unknown
}

type Mode = 'WRITE' | 'READ'

const cel = lazily(() => import('./cel.ts'))
const encryption = lazily(() => import('../encryption/encrypt.ts'))

export class Contracts {
  readonly #client: RegistryClient
  readonly #connection: RegistryConnection
  readonly #steps = {
    WRITE: new WeakMap<KnownSchema, readonly Step[]>(),
    READ: new WeakMap<KnownSchema, readonly Step[]>(),
  }
  readonly #checked = new WeakSet<KnownSchema>()
  #keys: Keys | undefined

  constructor(client: RegistryClient, connection: RegistryConnection) {
    this.#client = client
    this.#connection = connection
  }

  /**
   * Returns the data that a writer sends. Fails with RuleError if a rule rejects it, and with a retriable SchemaError
   * if the registry or the KMS is unavailable. Returns a promise only if it must load something, or sends a dead
   * letter.
   */
  write(plain: Framed, context: RuleContext): Buffer | Promise<Buffer> {
    const { ruleSet, foreignRules = [] } = plain.known
    if (foreignRules.length > 0) {
      throw new SchemaError(
        'INVALID_RULE',
        `the schema has rules in a place where Ottla does not execute them (${foreignRules.join(', ')}). Put them into the rule set of the subject ${subjectOf(context)}`,
      )
    }
    return ruleSet === undefined ? plain.data : whenReady(() => this.#execute('WRITE', plain, context))
  }

  /** Applies the writer schema's read rules. Fails like `write`. */
  read(stored: Framed, context: RuleContext): Framed | Promise<Framed> {
    if (stored.known.ruleSet === undefined) return stored
    const data = whenReady(() => this.#execute('READ', stored, context))
    return data instanceof Promise ? data.then((one) => ({ ...stored, data: one })) : { ...stored, data }
  }

  /**
   * Loads the libraries for these rules, and for a writer with a `context` its keys. Also waits for the keys that other
   * calls are loading. Returns undefined if there is nothing to wait for.
   */
  prepare(known: KnownSchema, mode: Mode, context?: RuleContext): Promise<void> | undefined {
    if (known.ruleSet === undefined) return undefined
    const load = (): Promise<void> | undefined => {
      for (const { rule } of this.#stepsOf(known, mode))
        if (context !== undefined && isEncryption(rule)) encryption().prepareKey(rule, this.#keys!, context)
      return this.#keys?.loading()
    }
    return whenReady<void>(load) ?? undefined
  }

  #stepsOf(known: KnownSchema, mode: Mode): readonly Step[] {
    const found = this.#steps[mode].get(known)
    if (found !== undefined) return found
    const steps = rulesFor(known.ruleSet, mode).map((rule): Step => {
      if (!isEncryption(rule)) {
        const run = cel().compileCel(rule)
        return { rule, run: (schemaRoot, value, _context, { isErased }) => run(schemaRoot, value, isErased) }
      }
      this.#keys ??= new (encryption().Keys)(this.#client, this.#connection)
      return { rule, run: encryption().compileEncryption(rule, this.#keys) }
    })
    this.#steps[mode].set(known, steps)
    return steps
  }

  #execute(mode: Mode, given: Framed, context: RuleContext): Buffer | Promise<Buffer> {
    const { known } = given
    const steps = this.#stepsOf(known, mode)
    // The state of Streams may get the registry's default rules, and have no classified field.
    if (mode === 'WRITE' && context.isInternal !== true && !this.#checked.has(known)) {
      checkEncryptedFields(known)
      this.#checked.add(known)
    }
    const value = new LazyPayload(given)
    const actions = new Actions(known, context, () =>
      mode === 'READ' ? (given.framedBytes ?? given.data) : Buffer.from(redactedText(given, decodeValue(given))),
    )
    try {
      for (const step of steps) {
        // An erasure must not stop consumers.
        if (value.erasure.isErased && step.rule.kind === 'CONDITION') continue
        actions.after(
          step.rule,
          failureOf(() => value.apply(step, context)),
        )
        if (step.rule.type === 'ENCRYPT_PAYLOAD' && mode === 'READ' && value.data === given.data)
          throw new RuleError(
            'RULE_FAILED',
            step.rule.name,
            'has encrypted the whole value, and this program does not have the key',
          )
      }
      return value.data
    } catch (error) {
      if (error instanceof Pending) throw error
      return actions.fail(redactError(error, known))
    }
  }
}

/** Decodes and encodes only if a rule needs it. */
class LazyPayload {
  readonly #original: Framed
  readonly erasure: Erasure = { isErased: false }
  readonly #budget: RuleBudget
  #data: Buffer | null
  #decoded: { readonly value: unknown } | null = null

  constructor(given: Framed) {
    this.#original = given
    this.#budget = new RuleBudget(given)
    this.#data = given.data
  }

  get data(): Buffer {
    this.#data ??= encodeValue(this.#original, this.#decoded!.value)
    return this.#data
  }

  apply({ rule, run }: Step, context: RuleContext): void {
    if (rule.type === 'ENCRYPT_PAYLOAD') {
      this.#data = run(this.#original, this.data, context, this.erasure) as Buffer
      this.#decoded = null
      return
    }
    this.#decoded ??= { value: decodeValue({ ...this.#original, data: this.data }) }
    const { value: before } = this.#decoded
    const work = (): unknown => run(this.#original, before, context, this.erasure)
    const value = isEncryption(rule)
      ? withBudget('it', work, RULE_WORK + budgetForData(this.#original.data.length))
      : this.#budget.run(work)
    if (rule.kind === 'CONDITION') return
    this.#decoded = { value }
    this.#data = null
  }
}

/** A registry or KMS outage is not the record's fault, so it triggers no action. */
function failureOf(work: () => void): Error | null {
  try {
    work()
    return null
  } catch (error) {
    if (error instanceof Pending || (error instanceof SchemaError && error.retriable)) throw error
    return error as Error
  }
}
