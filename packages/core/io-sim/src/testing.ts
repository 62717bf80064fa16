/** Test support for other packages. Production code must not import this entry point. */
export { CLOCK_CONFORMANCE, type ClockConformanceCase } from './clock-conformance.ts'
export { DISK_CONFORMANCE, type DiskConformanceCase } from './disk-conformance.ts'
export { NETWORK_CONFORMANCE, type NetworkConformanceCase } from './network-conformance.ts'
