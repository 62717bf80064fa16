/** The name that `ottla init`, `ottla apply` and `ottla dev` use by default. */
export const PROJECT_FILE = 'ottla.yaml'
