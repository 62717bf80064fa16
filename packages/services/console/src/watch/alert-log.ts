/** The alerts that `ottla watch` would have sent since monitoring began, for several values of `--after`. */
import type { AlertKind, AlertList, AlertRow } from '../operation-types.ts'
import { AlertDebouncer, type Finding, findingsOf } from './alerts.ts'
import { PROBLEM_CONDITIONS } from './problems.ts'
import type { Watcher } from './watcher.ts'

export const ALERT_DELAYS_MS: readonly number[] = [0, 30_000, 300_000]
const MAX_RESOLVED = 200

export class AlertLog {
  readonly #logs = new Map(ALERT_DELAYS_MS.map((ms) => [ms, new SettledAlerts(ms)]))
  #since: number | null = null
  #unchecked: readonly AlertKind[] = []

  /** Call this after each poll. */
  update(watcher: Watcher, now: number): void {
    this.#since ??= now
    this.#unchecked = watcher.unchecked.flatMap(({ kinds }) => kinds)
    const findings = findingsOf(watcher)
    for (const log of this.#logs.values()) log.update(findings, now)
  }

  /** `afterMs` is one of `ALERT_DELAYS_MS`. */
  list(afterMs: number, now: number): AlertList {
    return { time: now, since: this.#since ?? now, afterMs, ...this.#logs.get(afterMs)!.list(this.#unchecked) }
  }
}

export class SettledAlerts {
  readonly #changes: AlertDebouncer
  /** Newest first. */
  readonly #resolved: AlertRow[] = []
  readonly #fired = new Map<AlertKind, number>()

  constructor(afterMs: number) {
    this.#changes = new AlertDebouncer(afterMs)
  }

  update(findings: readonly Finding[], now: number): void {
    for (const alert of this.#changes.after(findings, now)) {
      if (alert.isOver) this.#resolved.unshift(rowOf(alert, alert.lastSeen))
      else this.#fired.set(alert.kind, (this.#fired.get(alert.kind) ?? 0) + 1)
    }
    this.#resolved.splice(MAX_RESOLVED)
  }

  list(unchecked: readonly AlertKind[]): Pick<AlertList, 'rules' | 'alerts'> {
    const active = this.#changes.active.filter(({ state }) => state !== 'superseded').reverse()
    const rules = (Object.entries(PROBLEM_CONDITIONS) as [AlertKind, string][]).map(([kind, condition]) => ({
      kind,
      condition,
      active: active.filter((row) => row.kind === kind).length,
      fired: this.#fired.get(kind) ?? 0,
      isUnknown: unchecked.includes(kind),
    }))
    return { rules, alerts: [...active.map((alert) => rowOf(alert, null)), ...this.#resolved] }
  }
}

function rowOf({ kind, subject, text, since, state }: Finding, until: number | null): AlertRow {
  return { kind, subject, text, since, until, isUnknown: until === null && state === 'unknown' }
}
