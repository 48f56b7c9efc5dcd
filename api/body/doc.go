// Package body decodes the bodies of lease operations, in JSON or MessagePack: strictly, and without allocating.
//
// It defines the members of each operation and their limits, and imports nothing of this
// module but package core, so that its fuzz targets build in seconds. It must not depend
// on HTTP.
package body
