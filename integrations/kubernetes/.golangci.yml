version: "2"

run:
  timeout: 20m

linters:
  default: none
  # Without staticcheck, which takes minutes to analyze Kubernetes' libraries.
  enable: [errcheck, errorlint, funlen, govet, ineffassign, misspell, revive, unconvert, unused]
  settings:
    funlen: {lines: 70, statements: -1, ignore-comments: true}
    misspell: {locale: US}
    revive:
      rules:
        - {name: exported, arguments: [disableStutteringCheck]}
        - name: package-comments
        - name: unused-parameter
        - {name: file-length-limit, arguments: [{max: 400}]}
  exclusions:
    presets: [std-error-handling]

formatters:
  enable: [gofmt]
