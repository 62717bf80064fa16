// The broker for the application in `bundlers/`, and the result that it must report.
import { securedOttla, USER } from '../harness/targets/secured.ts'

const values = ['None', 'GZIP', 'Snappy', 'LZ4', 'ZSTD']

/** The names of errors must survive minification. */
export const ROUND_TRIP: object = {
  'ottla/client': { values, error: 'KafkaError' },
  '@ottla/client': { values, error: 'KafkaError' },
  'ottla/kafkajs': { values, error: 'KafkaJSNonRetriableError' },
  kafkajs: { values, error: 'KafkaJSNonRetriableError' },
}

/** Starts a broker with a SASL_SSL listener, and returns the environment of the application. */
export async function startSecuredBroker(): Promise<Record<string, string>> {
  const { sasl, ca } = await securedOttla({
    settings: {
      'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL:SASL_SSL,TLS:SSL',
      'group.initial.rebalance.delay.ms': '0',
    },
  })
  return { CONNECTION: JSON.stringify({ brokers: [sasl], ca, sasl: { mechanism: 'scram-sha-512', ...USER } }) }
}
