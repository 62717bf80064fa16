/** Functions of more than 70 lines are an error. */
import { parseSync } from 'oxc-parser'
import { type Finding, lineOf, type SourceFile } from './files.ts'

const LIMIT = 70

export function functions(files: readonly SourceFile[]): Finding[] {
  const findings: Finding[] = []
  for (const file of files) {
    if (!/\.tsx?$/.test(file.path) || /\/generated\/|\.test\.tsx?$/.test(file.path)) continue
    const { program } = parseSync(file.path, file.text)
    walk(program, (node) => {
      if (!/^(FunctionDeclaration|FunctionExpression|ArrowFunctionExpression)$/.test(node.type)) return
      const lines = lineOf(file.text, node.end) - lineOf(file.text, node.start) + 1
      if (lines <= LIMIT) return
      const line = lineOf(file.text, node.start)
      findings.push({
        path: file.path,
        line,
        message: `the function has ${lines} lines, but the limit is ${LIMIT}: split it`,
      })
    })
  }
  return findings
}

interface Node {
  readonly type: string
  readonly start: number
  readonly end: number
}

function walk(value: unknown, visit: (node: Node) => void): void {
  if (Array.isArray(value)) {
    for (const item of value) walk(item, visit)
  } else if (value !== null && typeof value === 'object') {
    if (typeof (value as Node).type === 'string') visit(value as Node)
    for (const child of Object.values(value)) walk(child, visit)
  }
}
