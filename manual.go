// Package cloudlicenses holds the sources of the manual that a node serves. It is at the root because Go embeds only
// what lies below a package.
package cloudlicenses

import "embed"

// Manual has the files by their paths in the repository. Folders that are modules of their own, such as clients/go,
// can't be embedded.
//
//go:embed docs
//go:embed clients/README.md clients/vendor-template/*/README.md
//go:embed clients/cpp/README.md clients/dotnet/README.md clients/java/README.md
//go:embed clients/python/README.md clients/rust/README.md clients/typescript/README.md
//go:embed integrations/github-action/README.md integrations/gitlab/README.md integrations/gitlab/cloudlicenses.yml
//go:embed integrations/live-page/README.md integrations/live-page/nginx.conf integrations/slack/manifest.yaml
//go:embed integrations/salesforce/README.md integrations/sap/*.md
var Manual embed.FS
