// Finds options that npm has taken for itself. With `npm start --memory` the option goes to npm, not to Ottla. npm does
// not know it, but leaves `npm_config_memory=true` in the environment.

/** The options of `ottla dev`. A test compares them with the command. */
export const DEV_OPTIONS = ['kafka-port', 'http-port', 'port', 'data', 'memory', 'topic', 'durability', 'json']

/**
 * Returns a message for the user, or null if npm has taken no option. `args` are the arguments that npm has passed on:
 * the value of `--kafka-port 19092` is among them, although the option is not.
 */
export function optionsTakenByNpm(args, environment) {
  const taken = DEV_OPTIONS.flatMap((name) => {
    const value = environment[`npm_config_${name.replaceAll('-', '_')}`]
    if (value === undefined) return []
    return value === 'true' ? [`--${name}`] : [`--${name}=${value}`]
  })
  if (taken.length === 0) return null
  // The order of several options is lost, so nobody can say which value belongs to which option.
  const example = taken.length === 1 ? [...taken, ...args].join(' ') : '--kafka-port 19092 --memory'
  return `npm took ${taken.join(' and ')} for itself, so Ottla did not start. Write -- before Ottla's options: npm start -- ${example}`
}
