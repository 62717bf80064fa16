/** Counts the values per field that resemble personal data. Findings never contain the values. */
import { allFields } from '../contract/check.ts'
import { mapFields, type SchemaRoot } from '../contract/fields.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { STEP_WORK, spendWork, withBudget } from '../work.ts'
import { type DataKind, kindOfValue } from './classify.ts'
import { isRecord } from './mask.ts'

export interface Finding {
  /** The full name, as in the tags of a contract. */
  readonly field: string
  readonly kind: DataKind
  /** The proposed tag. */
  readonly tag: string
  readonly matches: number
  /** The number of non-null, non-empty values. */
  readonly values: number
}

/** One in ten random numbers passes the Luhn check, so card numbers need a high match ratio. */
const DETECTION_RULES: Readonly<Record<DataKind, { readonly tag: string; readonly share: number }>> = {
  'e-mail address': { tag: 'PII', share: 0.1 },
  'phone number': { tag: 'PII', share: 0.3 },
  'card number': { tag: 'PCI', share: 0.6 },
  'account number': { tag: 'PII', share: 0.3 },
}
/** With fewer distinct card numbers, the field name must also suggest a card. */
const MIN_CARDS = 5
const CARD_FIELD_NAME = /card|(?:^|[._])(?:pan|cc)(?:$|[._])/i
const MAX_FIELDS = 10_000
/** Other properties of JSON are probably the keys of a map, which are data. */
const PLAIN_NAME = /^(?!.*\d{3})[\p{L}_$][\p{L}\p{N}_$-]{0,63}$/u

interface FieldStats {
  values: number
  readonly matches: Map<DataKind, number>
  readonly cards: Set<string>
}

export class Scan {
  readonly #counts = new Map<string, FieldStats>()
  readonly #declared = new WeakMap<KnownSchema, ReadonlySet<string>>()
  #isFull = false

  /** True if the values have had too many different fields, so that some were omitted. */
  get isFull(): boolean {
    return this.#isFull
  }

  /** `writer` is null for JSON without a schema. Throws if the value is too complex. */
  add(value: unknown, writer: SchemaRoot | null): void {
    withBudget('the scan', () => {
      if (writer === null || writer.known.schemaType === 'JSON') {
        this.#addJson(value, '$', '', this.#declaredFields(writer))
      } else {
        mapFields(writer, value, (fieldValue, { fullName, name }) => {
          this.#count(fieldValue, fullName, name)
          return fieldValue
        })
      }
    })
  }

  findings(): Finding[] {
    return [...this.#counts].flatMap(([field, { values, matches: all, cards }]) =>
      Array.from(all, ([kind, matches]) => ({ field, kind, tag: DETECTION_RULES[kind].tag, matches, values })).filter(
        ({ kind, matches }) =>
          matches >= DETECTION_RULES[kind].share * values &&
          (kind !== 'card number' || cards.size >= MIN_CARDS || CARD_FIELD_NAME.test(field)),
      ),
    )
  }

  #declaredFields(writer: SchemaRoot | null): ReadonlySet<string> {
    if (writer === null) return new Set()
    const { known } = writer
    if (!this.#declared.has(known)) this.#declared.set(known, new Set(allFields(known).map((field) => field.fullName)))
    return this.#declared.get(known)!
  }

  #addJson(value: unknown, path: string, name: string, declared: ReadonlySet<string>): void {
    spendWork(STEP_WORK)
    if (Array.isArray(value)) {
      for (const item of value) this.#addJson(item, path, name, declared)
    } else if (!isRecord(value)) {
      this.#count(value, path, name)
    } else {
      for (const [key, item] of Object.entries(value)) {
        const isName = declared.has(`${path}.${key}`) || (!declared.has(`${path}.*`) && PLAIN_NAME.test(key))
        this.#addJson(item, `${path}.${isName ? key : '*'}`, isName ? key : name, declared)
      }
    }
  }

  #count(value: unknown, field: string, name: string): void {
    if (value === null || value === '') return
    if (!this.#counts.has(field) && this.#counts.size >= MAX_FIELDS) {
      this.#isFull = true
      return
    }
    const count: FieldStats = this.#counts.get(field) ?? { values: 0, matches: new Map(), cards: new Set() }
    this.#counts.set(field, count)
    count.values++
    const kind = kindOfValue(value, name)
    if (kind === null) return
    count.matches.set(kind, (count.matches.get(kind) ?? 0) + 1)
    if (kind === 'card number' && count.cards.size < MIN_CARDS) count.cards.add(String(value as string))
  }
}
