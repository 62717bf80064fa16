// The bundles have this in place of packages that a dependency only tries to load.
module.exports = null
