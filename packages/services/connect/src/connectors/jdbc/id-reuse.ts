/**
 * Detects a table that assigns ids again which the source has already passed, as after a restore. A table that ends
 * before the offset is not proof, because its newest rows may have been deleted. A row that then appears below it is.
 */
import { type Database, quoteIdentifier } from './database.ts'
import { selectId } from './source-position.ts'

const RESET_OFFSET_ADVICE = "Reset or lower the connector's offset"

export class IdReuseError extends Error {}

export class IdReuseDetector {
  /** For the task status. */
  warning: string | null = null
  readonly #database: Database
  readonly #label: string
  readonly #from: string
  readonly #id: string
  /** The condition for the ids up to the offset that were unused at the last check. */
  #vacantIds: string | null = null

  constructor(database: Database, label: string, from: string, column: string) {
    this.#database = database
    this.#label = label
    this.#from = from
    this.#id = quoteIdentifier(column)
  }

  /**
   * Resolves to the first reused id, or null. A mere suspicion is reported only on a new connection, because an outbox
   * table always ends before the offset.
   */
  async check(lastId: string, isNewConnection: boolean): Promise<string | null> {
    const id = this.#id
    // Read first, so that a concurrent insert cannot leave the watched range unnoticed.
    const isBehind = (await this.#selectId('MAX', `${id} >= ${lastId}`)) === null
    const largest = isBehind ? await this.#selectId('MAX', `${id} < ${lastId}`) : null
    const skipped = this.#vacantIds === null ? null : await this.#selectId('MIN', this.#vacantIds)
    if (skipped !== null) return skipped
    const vacantIds = isBehind ? `${id} <= ${lastId}${largest === null ? '' : ` AND ${id} > ${largest}`}` : null
    if (vacantIds !== this.#vacantIds) this.warning = null
    this.#vacantIds = vacantIds
    if (isBehind && isNewConnection) {
      this.warning = `${this.#label} ends before the offset ${lastId}. That is harmless if rows were deleted. ${RESET_OFFSET_ADVICE} if the database was restored, or new rows will be skipped`
    }
    return null
  }

  errorFor(reusedId: string): IdReuseError {
    return new IdReuseError(
      `${this.#label} has new rows that were not sent, from ${this.#id} = ${reusedId}, because the offset had passed their ids. The database may have been restored. ${RESET_OFFSET_ADVICE} to send them, or remove reused_id from the offset to skip them`,
    )
  }

  async #selectId(aggregate: 'MIN' | 'MAX', condition: string): Promise<string | null> {
    return await selectId(this.#database, `SELECT ${aggregate}(${this.#id}) FROM ${this.#from} WHERE ${condition}`)
  }
}
