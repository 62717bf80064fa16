import { RegistryError } from '../errors.ts'
import { ModeBody, parseModeRequest, parseSettingsRequest, SettingsBody } from '../requests.ts'
import { type Call, queryFlag, type Route } from './call.ts'
import { echoedSettings } from './responses.ts'

/** null for the whole registry. */
const subjectOf = ({ path }: Call): string | null => path['subject'] ?? null

const subjects = ({ path }: Call): string[] => [path['subject']!]

/** Each setting has the same routes for one subject and for the whole registry. */
const globalAndSubjectRoutes = (path: string, method: Route['method'], run: Route['run']): Route[] => {
  const isMode = path === '/mode'
  const route = {
    method,
    path,
    run,
    changes: method !== 'GET',
    ...(method === 'PUT' && { body: isMode ? ModeBody : SettingsBody }),
  }
  // The mode IMPORT lets a user choose ids, and all subjects share those.
  return [route, { ...route, path: `${path}/:subject`, ...(!isMode && { subjects }) }]
}

export const settingRoutes: readonly Route[] = [
  ...globalAndSubjectRoutes('/config', 'GET', (call) => {
    const { catalog } = call.registry
    const subject = subjectOf(call)
    if (subject === null || queryFlag(call, 'defaultToGlobal')) return catalog.settings(subject)
    const own = catalog.state.settingsOf(subject)
    if (own !== null) return own
    throw new RegistryError(40408, `Subject '${subject}' does not have subject-level compatibility configured`)
  }),
  ...globalAndSubjectRoutes('/config', 'PUT', async (call) => {
    const request = parseSettingsRequest(call.body)
    return echoedSettings(await call.registry.changeSettings(subjectOf(call), request, call.enforcing))
  }),
  ...globalAndSubjectRoutes('/config', 'DELETE', async (call) => {
    return echoedSettings(await call.registry.removeSettings(subjectOf(call), call.enforcing))
  }),
  ...globalAndSubjectRoutes('/mode', 'GET', (call) => {
    const { catalog } = call.registry
    const subject = subjectOf(call)
    if (subject === null || queryFlag(call, 'defaultToGlobal')) return { mode: catalog.mode(subject) }
    const own = catalog.state.modeOf(subject)
    if (own !== null) return { mode: own }
    throw new RegistryError(40409, `Subject '${subject}' does not have subject-level mode configured`)
  }),
  ...globalAndSubjectRoutes('/mode', 'PUT', async (call) => {
    const mode = parseModeRequest(call.body)
    await call.registry.changeMode(subjectOf(call), mode, queryFlag(call, 'force'))
    return { mode }
  }),
  ...globalAndSubjectRoutes('/mode', 'DELETE', async (call) => ({
    mode: await call.registry.removeMode(subjectOf(call)),
  })),
  { method: 'GET', path: '/contexts', run: ({ registry }) => [...registry.catalog.state.contexts.keys()].sort() },
]
