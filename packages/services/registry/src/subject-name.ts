/** Subjects of a context have names like `:.context:subject`. Those of the default context have no prefix. */
export const DEFAULT_CONTEXT = '.'

export interface SubjectName {
  readonly context: string
  readonly name: string
}

export function parseSubject(text: string): SubjectName {
  const match = /^:(\.[^:]*):(.*)$/s.exec(text)
  return match === null ? { context: DEFAULT_CONTEXT, name: text } : { context: match[1]!, name: match[2]! }
}

export function subjectText({ context, name }: SubjectName): string {
  return context === DEFAULT_CONTEXT ? name : `:${context}:${name}`
}

/** Qualifies a subject name relative to this context. */
export function qualifySubject(context: string, text: string): string {
  return text.startsWith(':.') ? subjectText(parseSubject(text)) : subjectText({ context, name: text })
}
