/** How the user invoked this program, so that commands suggested in messages can be pasted as they are. */

type Environment = Readonly<Record<string, string | undefined>>

/** Returns `ottla`, or `npx ottla` if the shell does not find `ottla`. */
export function ottlaCommand(env: Environment = process.env, program: string = process.argv[1] ?? ''): string {
  // On Windows, npm starts the script by its real path, so only the environment reveals npx.
  const isLocal = program.includes('/node_modules/.bin/') || (program.includes('\\') && env['npm_command'] === 'exec')
  return env['OTTLA_COMMAND'] ?? (isLocal ? 'npx ottla' : 'ottla')
}

/** Returns `ottla dev` as the user can type it. Options can follow. In a clone this may be `npm start --`. */
export function devCommand(env?: Environment, program?: string): string {
  return (env ?? process.env)['OTTLA_DEV_COMMAND'] ?? `${ottlaCommand(env, program)} dev`
}

/** Rewrites `ottla` in a message, in backquotes or after `$(`, to the command that the user invoked. */
export function withInvokedCommand(message: string): string {
  return message.replace(/(`|\$\()ottla /g, `$1${ottlaCommand()} `)
}

/** The same for help text, where commands also begin a line or follow `Usage: `, `|` or `<(`. */
export function helpWithInvokedCommand(help: string): string {
  return help.replace(/(Usage: |^ {2}|\| |[`(])ottla (dev\b)?/gm, (_, before: string, dev?: string) =>
    dev === undefined ? `${before}${ottlaCommand()} ` : `${before}${devCommand()}`,
  )
}
