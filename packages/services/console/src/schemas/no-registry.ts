/** With several clusters, each has only the registry that the user has named for it. */
export const NO_REGISTRY = 'this cluster has no schema registry: start the console with --registry NAME=URL'
