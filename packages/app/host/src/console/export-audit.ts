import type { AuditLog } from '@ottla/dispatch'

/** Returns the console's `onExport` binding, which records each export of `actor`. */
export function createExportAuditor(
  actor: { readonly principal: string; readonly host: string },
  record: (event: Parameters<AuditLog['record']>[0]) => void,
): (topic: string, query: object, errorCode: string | null) => void {
  return (name, details, errorCode) =>
    record({
      event: errorCode?.endsWith('AUTHORIZATION_FAILED') === true ? 'refused' : 'export',
      ...actor,
      api: 'Export',
      resource: { type: 'TOPIC', name },
      errors: errorCode === null ? [] : [errorCode],
      details,
    })
}
