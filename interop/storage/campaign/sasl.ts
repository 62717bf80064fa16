// The one SCRAM user of the seeds that authenticate.
export const SASL_USER = { username: 'campaign', password: 'campaign-secret' } as const
export const SASL_MECHANISM = 'SCRAM-SHA-256'
export const JAAS_CONFIG: string = `org.apache.kafka.common.security.scram.ScramLoginModule required username="${SASL_USER.username}" password="${SASL_USER.password}";`
export const ADD_SCRAM_ARGS: readonly string[] = [
  '--add-scram',
  `${SASL_MECHANISM}=[name=${SASL_USER.username},password=${SASL_USER.password}]`,
]
