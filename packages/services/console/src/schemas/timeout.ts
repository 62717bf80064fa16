/** The console gives up a request to the schema registry after this time. */
export const REGISTRY_TIMEOUT_MS = 15_000
