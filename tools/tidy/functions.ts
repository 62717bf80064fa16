/** Rules that need a syntax tree: function length, parameter names, braces around nested bodies, and spread calls. */
import { parseSync } from 'oxc-parser'
import { type Finding, isTest, lineOf, type SourceFile } from './files.ts'

const LIMIT = 70
const VAGUE_PARAMETERS = ['one', 'at']
const FUNCTION = /^(FunctionDeclaration|FunctionExpression|ArrowFunctionExpression)$/
const CONTROL_STATEMENT = /^(If|For|ForIn|ForOf|While|DoWhile)Statement$/
const VARIADIC_BUILT_IN = /^(Math\.(max|min)|String\.from(CharCode|CodePoint))$|\.(push|unshift|splice)$/

export function functions(files: readonly SourceFile[]): Finding[] {
  const findings: Finding[] = []
  for (const file of files) {
    if (!/\.tsx?$/.test(file.path) || /\/generated\/|\.test\.tsx?$/.test(file.path)) continue
    const { program } = parseSync(file.path, file.text)
    const isProduction = file.path.startsWith('packages/') && !isTest(file.path)
    walk(program, (node) => {
      const report = (message: string): void => {
        findings.push({ path: file.path, line: lineOf(file.text, node.start), message })
      }
      if (CONTROL_STATEMENT.test(node.type) && CONTROL_STATEMENT.test((node.consequent ?? node.body)!.type)) {
        report('a nested `if` or loop must be enclosed in braces')
      }
      // The browser code in `app` handles only what fits on a page.
      if (isProduction && file.path.includes('/src/') && spreadsIntoBuiltIn(node, file.text)) {
        report('spreading a long array into a call overflows the stack: use @ottla/base/arrays or an array literal')
      }
      if (!FUNCTION.test(node.type)) return
      const lines = file.text.slice(node.start, node.end).split('\n').length
      if (lines > LIMIT) report(`the function has ${lines} lines, but the limit is ${LIMIT}: split it`)
      for (const { name = '' } of isProduction ? node.params! : []) {
        if (VAGUE_PARAMETERS.includes(name)) report(`name the parameter \`${name}\` for what it holds`)
      }
    })
  }
  return findings
}

function spreadsIntoBuiltIn({ callee, arguments: args }: Node, text: string): boolean {
  if (callee === undefined || !args!.some(({ type }) => type === 'SpreadElement')) return false
  return VARIADIC_BUILT_IN.test(text.slice(callee.start, callee.end))
}

interface Node {
  readonly type: string
  readonly start: number
  readonly end: number
  readonly name?: string
  readonly params?: readonly Node[]
  readonly consequent?: Node
  readonly callee?: Node
  readonly arguments?: readonly Node[]
  readonly body?: Node
}

function walk(value: unknown, visit: (node: Node) => void): void {
  if (Array.isArray(value)) {
    for (const item of value) walk(item, visit)
  } else if (value !== null && typeof value === 'object') {
    if (typeof (value as Node).type === 'string') visit(value as Node)
    for (const child of Object.values(value)) walk(child, visit)
  }
}
