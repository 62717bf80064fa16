/** What the jobs of a search reveal about the search as a whole. */
import type { BareWord } from '../filter/expression.ts'
import { describeFilter } from '../filter/filter.ts'
import { sqlString } from '../filter/syntax.ts'
import { ApiError } from '../http/route.ts'
import type { FoundRecords } from '../record-types.ts'
import type { SearchResult } from '../search/batches.ts'

export class SearchNotes {
  #maskFailure: string | null = null
  /** null until a record has been searched. */
  #missingWords: readonly BareWord[] | null = null

  add(result: SearchResult): SearchResult {
    const { maskFailure = null, missingWords = [], searched } = result
    this.#maskFailure ??= maskFailure
    if (searched > 0) {
      const isMissing = ({ field }: BareWord): boolean => missingWords.some((word) => word.field === field)
      this.#missingWords = (this.#missingWords ?? missingWords).filter(isMissing)
    }
    return result
  }

  /** Adds the notes to each line. A search whose filter lacks quotes ends with an error instead of no matches. */
  async *annotate(
    lines: AsyncIterable<FoundRecords>,
    filter: string,
    isResumed: boolean,
  ): AsyncGenerator<FoundRecords> {
    const understood = filter.trim() === '' ? {} : { understood: describeFilter(filter) }
    let isExplained = isResumed
    for await (const line of lines) {
      isExplained ||= line.records.length > 0 || line.undecoded !== null
      yield { ...line, ...understood, ...(this.#maskFailure !== null && { maskFailure: this.#maskFailure }) }
    }
    const [word] = this.#missingWords ?? []
    if (isExplained || word === undefined) return
    const message = `No searched record has a field named ${word.field}. For a string, write ${sqlString(word.text)}`
    throw new ApiError(400, 'INVALID_FILTER', message)
  }
}
