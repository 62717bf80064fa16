/** Reads the numbers of a CSV file, and refuses those that have two meanings. */

export type DecimalSeparator = '.' | ','

// A long exponent needs a sign, because 12e345 is more likely a hexadecimal id.
const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE](?:\d{1,2}|[+-]\d{1,3}))?$/
const GROUPED = { '.': /^-?[1-9]\d{0,2}(?:,\d{3})+(?:\.\d+)?$/, ',': /^-?[1-9]\d{0,2}(?:\.\d{3})+(?:,\d+)?$/ } as const
/** Twelve, or twelve thousand. */
const ONE_GROUP = /^-?[1-9]\d{0,2}\.\d{3}$/
const LEADING_ZERO = /^0\d+$/
const PLACEHOLDER = /^(?:#?n\/?a|nan|null|none|nil|\\n|[-?.–—])$/i

/** The JSON of a number, with all its digits. null if the cell is not one. Grouping needs a stated separator. */
export function numberText(cell: string, separator: DecimalSeparator | undefined): string | null {
  let text = cell.trim()
  if (separator !== undefined && GROUPED[separator].test(text)) {
    text = text.replaceAll(separator === '.' ? ',' : '.', '')
  }
  if (separator === ',') text = text.includes('.') ? '' : text.replace(',', '.')
  return JSON_NUMBER.test(text) ? text.toLowerCase() : null
}

export function mayBeThousands(cell: string): boolean {
  return ONE_GROUP.test(cell.trim())
}

/** True if a cell such as 0.5 proves that the point is the decimal separator. */
export function hasDecimalPoint(cells: readonly string[]): boolean {
  return cells.some((cell) => cell.includes('.') && !mayBeThousands(cell) && numberText(cell, undefined) !== null)
}

/** True if a column is meant to be numeric, so that reading it as text would be a surprise. */
export function isMostlyNumeric(cells: readonly string[]): boolean {
  // Postal codes and similar ids are text.
  if (cells.some((cell) => LEADING_ZERO.test(cell))) return false
  const values = cells.filter((cell) => !PLACEHOLDER.test(cell.trim()))
  const numbers = values.filter((cell) => separatorOf(cell) !== undefined)
  return numbers.length > 0 && numbers.length >= values.length / 2
}

/** A separator with which the cell is a number. */
export function separatorOf(cell: string): DecimalSeparator | undefined {
  return (['.', ','] as const).find((separator) => numberText(cell, separator) !== null)
}
