/** Generates X.509 certificates (RFC 5280) for a CA and its nodes. */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
} from 'node:crypto'
import { isIP } from 'node:net'
import { bitString, der, integer, objectId, sequence, Tag, time } from './der.ts'

const DAY_MS = 86_400_000
const VALID_DAYS = 3650

const ECDSA_WITH_SHA256 = sequence(objectId('1.2.840.10045.4.3.2'))

/** A certificate with its private key, both as PEM. */
export interface Identity {
  readonly certificate: string
  readonly key: string
}

/** The private key can sign certificates that every client of the cluster trusts. */
export class CertificateAuthority {
  readonly identity: Identity
  readonly #name: string
  readonly #now: Date
  readonly #keys: Keys

  /** `existing` is the identity of an earlier authority with this name. */
  constructor(name: string, now: Date, existing?: Identity) {
    this.#name = name
    this.#now = now
    this.#keys =
      existing === undefined
        ? newKeyPair()
        : { privateKey: createPrivateKey(existing.key), publicKey: createPublicKey(existing.key) }
    const basicConstraints = extension('2.5.29.19', sequence(der(Tag.Boolean, Buffer.of(0xff))), true)
    const caKeyUsage = extension('2.5.29.15', bitString(Buffer.of(0b0000_0110), 1), true)
    this.identity = existing ?? this.#issue(name, this.#keys, [basicConstraints, caKeyUsage])
  }

  /** Makes the certificate of a node. `hosts` are the names and IP addresses that clients may use for it. */
  issueNode(name: string, hosts: readonly string[]): Identity {
    const keyUsage = extension('2.5.29.15', bitString(Buffer.of(0b1000_0000), 7), true)
    const extendedKeyUsage = extension(
      '2.5.29.37',
      sequence(objectId('1.3.6.1.5.5.7.3.1'), objectId('1.3.6.1.5.5.7.3.2')),
    )
    const alternativeNames = extension('2.5.29.17', sequence(...hosts.map(generalName)))
    return this.#issue(name, newKeyPair(), [keyUsage, extendedKeyUsage, alternativeNames])
  }

  #issue(subject: string, keys: Keys, extensions: readonly Buffer[]): Identity {
    const from = new Date(this.#now.getTime() - DAY_MS)
    const to = new Date(this.#now.getTime() + VALID_DAYS * DAY_MS)
    const content = sequence(
      der(0xa0, integer(Buffer.of(2))),
      integer(randomBytes(16)),
      ECDSA_WITH_SHA256,
      commonName(this.#name),
      sequence(time(from), time(to)),
      commonName(subject),
      publicKeyBytes(keys),
      der(
        0xa3,
        sequence(
          ...extensions,
          extension('2.5.29.14', der(Tag.OctetString, keyIdentifier(keys))),
          extension('2.5.29.35', sequence(der(0x80, keyIdentifier(this.#keys)))),
        ),
      ),
    )
    const signed = sequence(content, ECDSA_WITH_SHA256, bitString(sign('sha256', content, this.#keys.privateKey)))
    const lines = signed.toString('base64').replaceAll(/(.{64})(?=.)/g, '$1\n')
    return {
      certificate: `-----BEGIN CERTIFICATE-----\n${lines}\n-----END CERTIFICATE-----\n`,
      key: String(keys.privateKey.export({ type: 'pkcs8', format: 'pem' })),
    }
  }
}

interface Keys {
  readonly publicKey: KeyObject
  readonly privateKey: KeyObject
}

function newKeyPair(): Keys {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' })
}

function publicKeyBytes({ publicKey }: Keys): Buffer {
  return publicKey.export({ type: 'spki', format: 'der' })
}

function keyIdentifier(keys: Keys): Buffer {
  return createHash('sha256').update(publicKeyBytes(keys)).digest().subarray(0, 20)
}

function commonName(name: string): Buffer {
  return sequence(der(Tag.Set, sequence(objectId('2.5.4.3'), der(Tag.Utf8String, Buffer.from(name)))))
}

function extension(id: string, value: Buffer, isCritical = false): Buffer {
  const critical = isCritical ? [der(Tag.Boolean, Buffer.of(0xff))] : []
  return sequence(objectId(id), ...critical, der(Tag.OctetString, value))
}

function generalName(host: string): Buffer {
  const kind = isIP(host)
  if (kind === 0) return der(0x82, Buffer.from(host))
  return der(0x87, kind === 4 ? Buffer.from(host.split('.').map(Number)) : ipv6Bytes(host))
}

function ipv6Bytes(host: string): Buffer {
  // `URL` normalizes a trailing IPv4 address to two hex groups.
  const [before = '', after] = new URL(`http://[${host}]`).hostname.slice(1, -1).split('::')
  const groups = (text: string): string[] => text.split(':').filter((group) => group !== '')
  const [left, right] = [groups(before), groups(after ?? '')]
  const zeros = Array.from({ length: 8 - left.length - right.length }, () => '0')
  return Buffer.from([...left, ...zeros, ...right].map((group) => group.padStart(4, '0')).join(''), 'hex')
}
