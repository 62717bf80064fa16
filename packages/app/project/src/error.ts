/** The project file is invalid or cannot be applied. Each problem is one line, prefixed with its location. */
export class ProjectError extends Error {
  override name = 'ProjectError'
  readonly problems: readonly string[]

  constructor(problems: readonly string[], options?: ErrorOptions) {
    super(problems.join('\n'), options)
    this.problems = problems
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
