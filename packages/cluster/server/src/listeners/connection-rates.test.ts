import { SimClock } from '@ottla/io-sim'
import { type BrokerConfig, ClientQuotasImage, clientQuotaKey } from '@ottla/metadata'
import { expect, it } from 'vitest'
import { ConnectionRates } from './connection-rates.ts'

it.for(['2001:db8::1', '2001:db8:0:0:0:0:0:1'])('applies a quota for %s only to that address', (name) => {
  const entity = new Map([['ip', name]])
  const quota = { entity, quotas: new Map([['connection_creation_rate', 1]]) }
  const quotas = new ClientQuotasImage(ClientQuotasImage.EMPTY.entities.set(clientQuotaKey(entity), quota))
  const rates = new ConnectionRates({ number: () => 2 } as unknown as BrokerConfig, new SimClock())
  const isRefused = (ip: string): boolean =>
    Array.from({ length: 20 }, () => rates.admit(ip, 'CLIENTS', { brokerValue: () => null }, quotas, false)).some(
      (admission) => admission.isRefused,
    )
  expect(['2001:db8::1', '2001:db8::2'].map(isRefused)).toEqual([true, false])
})
