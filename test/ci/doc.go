// Package ci tests which checks CI leaves out (.ci/inputs). The tests need Bash and Git, and so have the build tag system.
package ci
