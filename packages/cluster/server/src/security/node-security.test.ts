import { silentLogger } from '@ottla/base'
import { NodeClock } from '@ottla/io-node'
import { BrokerConfig } from '@ottla/metadata'
import { expect, it, onTestFinished } from 'vitest'
import { devProperties } from '../config/dev-properties.ts'
import { nodeSecurity } from './node-security.ts'
import { certificate, TLS } from './secured.test-support.ts'

const NO_HOSTNAME_CHECK = { 'ssl.endpoint.identification.algorithm': '' }

/** Connects to a peer on 127.0.0.1 that presents the certificate in `keystore`, as one node does to another. */
async function connectToPeer(keystore: string, settings: Record<string, string> = {}): Promise<void> {
  const config = { ...TLS, 'ssl.keystore.location': certificate(keystore), ...settings }
  const parsed = new BrokerConfig(devProperties({ logDir: '/kafka', kafkaPort: 0, config }))
  const network = nodeSecurity(parsed, new NodeClock(), silentLogger).tlsNetwork('INTERNAL')
  const peer = await network.listen({ host: '127.0.0.1', port: 0 }, (transport) => {
    void transport.handshake!().then((secure) => secure?.end())
  })
  onTestFinished(() => peer.close())
  const connection = await network.connect(peer.address)
  connection.destroy()
}

it('connects to another node only if its certificate names the host', async () => {
  await connectToPeer('node.pem')
  await expect(connectToPeer('alice.pem')).rejects.toThrow(/127\.0\.0\.1 is not in the cert/)
})

it('still requires a trusted certificate if hostname verification is disabled', async () => {
  await connectToPeer('alice.pem', NO_HOSTNAME_CHECK)
  await expect(connectToPeer('self-signed-1.pem', NO_HOSTNAME_CHECK)).rejects.toThrow(/self-signed/)
})
