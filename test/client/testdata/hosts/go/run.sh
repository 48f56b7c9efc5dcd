export GOWORK=off GOPROXY=off
module=github.com/cloudlicenses/cloudlicenses/clients/go
tar -xzf "$ROOT/dist/cloudlicenses-go-$VERSION.tar.gz"
go mod init example.com/host
go mod edit -go 1.26.0 -require "$module@v$VERSION" -replace "$module=./cloudlicenses-go-$VERSION"
go build -o host . # fails if the library needs a newer Go, or another module
go vet -stdversion "$module" # or a newer standard library
SSL_CERT_FILE=$CA_FILE ./host
