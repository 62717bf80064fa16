/** `/admin/loggers`: changes log levels at runtime (KIP-495, KIP-976). */
import { LogLevels } from '@ottla/base'
import { HttpError, jsonObject, validateInput, verbatim } from '@ottla/http'
import * as v from 'valibot'
import type { Call, Route } from './routes.ts'

const NO_LEVEL_MESSAGE = "Desired 'level' parameter was not specified in request."
const NewLevel = jsonObject({ level: v.optional(v.string(verbatim(NO_LEVEL_MESSAGE))) })

function describeLogger({ worker }: Call, name: string): object {
  const { level, changedAt } = worker.loggers.get(name) ?? {}
  if (level === undefined) throw new HttpError(404, `Logger ${name} not found.`)
  return { level, last_modified: changedAt }
}

export const loggerRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/admin/loggers',
    run: (call) => Object.fromEntries(call.worker.loggers.names.map((name) => [name, describeLogger(call, name)])),
  },
  { method: 'GET', path: '/admin/loggers/:logger', run: (call) => describeLogger(call, call.path['logger']!) },
  {
    method: 'PUT',
    path: '/admin/loggers/:logger',
    body: NewLevel,
    run: async ({ worker, path, query, body }) => {
      const level = validateInput(NewLevel, body ?? {}).level?.toUpperCase()
      if (level === undefined) throw new HttpError(400, NO_LEVEL_MESSAGE)
      if (!LogLevels.isLevel(level)) throw new HttpError(404, `invalid log level '${level}'.`)
      const logger = path['logger']!
      const changed = worker.loggers.set(logger, level)
      if (query.get('scope')?.toLowerCase() !== 'cluster') return changed
      await worker.configs.write({ type: 'log-level', logger, level })
      return new Response(null, { status: 204 })
    },
  },
]
