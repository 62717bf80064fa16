/** The settings that clients of a new cluster need. */

export interface Login {
  readonly brokers: string
  readonly user: string
  readonly password: string
  /** The path of the CA certificate. */
  readonly ca: string
}

/** For Java's clients and for Ottla's commands. */
export function javaSettings({ brokers, user, password, ca }: Login): string {
  return `bootstrap.servers=${brokers}
security.protocol=SASL_SSL
ssl.truststore.type=PEM
ssl.truststore.location=${ca}
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${password}";
`
}

export function librdkafkaSettings({ brokers, user, password, ca }: Login): string {
  return `bootstrap.servers=${brokers}
security.protocol=SASL_SSL
ssl.ca.location=${ca}
sasl.mechanism=SCRAM-SHA-512
sasl.username=${user}
sasl.password=${password}
`
}

export function kafkaJsSettings({ brokers, user, password, ca }: Login): string {
  const addresses = brokers.split(',').map((address) => `'${address}'`)
  return `new Kafka({
  brokers: [${addresses.join(', ')}],
  ssl: { ca: [readFileSync('${ca}')] },
  sasl: { mechanism: 'scram-sha-512', username: '${user}', password: '${password}' },
})
`
}
