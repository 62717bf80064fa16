/**
 * Detects a table that assigns ids again which the source has already passed, as after a restore. A table that ends
 * before the offset is not proof, because its newest rows may have been deleted. A row that then appears below it is.
 */
import { type Database, quoteIdentifier } from './database.ts'
import { numberOf } from './source-position.ts'

const ADVICE = "Reset or lower the connector's offset"

export class IdReuseDetector {
  /** For the task status. */
  warning: string | null = null
  readonly #database: Database
  readonly #label: string
  readonly #from: string
  readonly #id: string
  /** The condition for the ids up to the offset that were unused at the last check. */
  #vacantIds: string | null = null
  #isConfirmed = false

  constructor(database: Database, label: string, from: string, column: string) {
    this.#database = database
    this.#label = label
    this.#from = from
    this.#id = quoteIdentifier(column)
  }

  /** A mere suspicion is reported only on a new connection, because an outbox table always ends before the offset. */
  async check(lastId: string, isNewConnection: boolean): Promise<void> {
    if (this.#isConfirmed) return
    const id = this.#id
    // Read first, so that a concurrent insert cannot leave the watched range unnoticed.
    const isBehind = (await this.#largestId(`${id} >= ${lastId}`)) === null
    const largest = isBehind ? await this.#largestId(`${id} < ${lastId}`) : null
    const skipped = this.#vacantIds === null ? null : await this.#largestId(this.#vacantIds)
    if (skipped !== null) {
      this.#isConfirmed = true
      this.warning = `${this.#label} has new rows that were not sent, such as ${id} = ${skipped}, because the offset had passed their ids. The database may have been restored. ${ADVICE}`
      return
    }
    const vacantIds = isBehind ? `${id} <= ${lastId}${largest === null ? '' : ` AND ${id} > ${largest}`}` : null
    if (vacantIds !== this.#vacantIds) this.warning = null
    this.#vacantIds = vacantIds
    if (isBehind && isNewConnection)
      this.warning = `${this.#label} ends before the offset ${lastId}. That is harmless if rows were deleted. ${ADVICE} if the database was restored, or new rows will be skipped`
  }

  async #largestId(condition: string): Promise<string | null> {
    let largest: unknown = null
    for await (const { rows } of this.#database.pages(
      `SELECT MAX(${this.#id}) FROM ${this.#from} WHERE ${condition}`,
      1,
    ))
      largest = rows[0]?.[0] ?? largest
    if (largest === null) return null
    const text = String(largest as string | bigint)
    // The id becomes part of a query, so it must be a number.
    numberOf(text)
    return text
  }
}
