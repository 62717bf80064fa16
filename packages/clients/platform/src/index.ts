export { type BackupReport, readBackups, reportBackup } from './backup-notes.ts'
export { type CatalogEntry, checkedEntry, NO_ENTRY, readCatalog, TopicCatalog, writeCatalog } from './catalog.ts'
export { type RemotePartition, RemoteUsage } from './remote-usage.ts'
