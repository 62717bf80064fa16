/** The file is wrong, or a cluster cannot be changed to it. Each problem is one line, and begins with its place. */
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
