/** A query processes each record exactly, or it stops. Only a setting lets it continue with less. */
import { type Loss, type ProblemListener, SqlError } from './errors.ts'

interface Tolerance {
  readonly setting: string
  /** The alternative to `fail`. */
  readonly value: string
  readonly purpose: string
  /** The counter of tolerated cases. */
  readonly loss?: Loss
}

export type ToleranceName =
  | 'skipsBadRecords'
  | 'skipsLateRecords'
  | 'roundsValues'
  | 'nullsFailedExpressions'
  | 'writesExpiredResults'
  | 'emitsProvisionalRows'
  | 'joinsNewestMatch'
  | 'usesCiphertext'

export const TOLERANCES: Readonly<Record<ToleranceName, Tolerance>> = {
  skipsBadRecords: { setting: 'ottla.on.bad.record', value: 'skip', purpose: 'skip such records', loss: 'skipped' },
  skipsLateRecords: { setting: 'ottla.on.late.record', value: 'skip', purpose: 'skip late records', loss: 'late' },
  roundsValues: {
    setting: 'ottla.on.inexact.value',
    value: 'round',
    purpose: 'use the nearest value',
    loss: 'rounded',
  },
  nullsFailedExpressions: {
    setting: 'ottla.on.failed.expression',
    value: 'null',
    purpose: 'use null instead',
    loss: 'failed',
  },
  writesExpiredResults: { setting: 'ottla.on.expired.result', value: 'write', purpose: 'write it anyway' },
  emitsProvisionalRows: { setting: 'ottla.on.provisional.row', value: 'emit', purpose: 'emit such rows' },
  joinsNewestMatch: { setting: 'ottla.on.ambiguous.match', value: 'newest', purpose: 'join only the newest' },
  usesCiphertext: { setting: 'ottla.on.encrypted.field', value: 'use', purpose: 'compute with the ciphertext' },
}

export type Tolerances = { readonly [Name in ToleranceName]?: boolean | undefined }

/** Only those that are set, so that the result can override the settings of an existing query. */
export function tolerancesOf(settings: Tolerances): Tolerances {
  const names = Object.keys(TOLERANCES) as ToleranceName[]
  return Object.fromEntries(names.flatMap((name) => (settings[name] === undefined ? [] : [[name, settings[name]]])))
}

/** Stops a query. Code that turns other errors into a null or a skipped record must let it pass. */
export class LossError extends SqlError {
  constructor(name: ToleranceName, problem: string) {
    const { setting, value, purpose } = TOLERANCES[name]
    super(`${problem}. To ${purpose}: set '${setting}' = '${value}'`)
  }
}

/** Throws LossError with the `problem`, or reports the `note` if the loss is tolerated. */
export type LossHandler = (name: ToleranceName, problem: string, note: string) => void

export function lossHandler(tolerances: Tolerances, onProblem: ProblemListener): LossHandler {
  return (name, problem, note) => {
    if (tolerances[name] !== true) throw new LossError(name, problem)
    onProblem(note, TOLERANCES[name].loss)
  }
}
