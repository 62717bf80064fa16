/** The address of a controller's listener. Kafka writes the name of the listener in upper case. */
export interface ControllerEndpoint {
  readonly name: string
  readonly host: string
  readonly port: number
}
