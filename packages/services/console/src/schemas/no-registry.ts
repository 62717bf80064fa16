/** In a multi-cluster console, each cluster's registry must be configured explicitly. */
export const NO_REGISTRY_MESSAGE = 'this cluster has no schema registry: start the console with --registry NAME=URL'
