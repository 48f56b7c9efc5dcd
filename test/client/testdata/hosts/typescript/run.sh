# The library has no dependencies but Node.js, and the compiler that reads its types.
typescript=latest
[[ $1 == newest ]] || typescript=5.2.2
echo '{}' >package.json
npm install --no-audit --no-fund --ignore-scripts "$ROOT/dist/cloudlicenses-$VERSION.tgz" "typescript@$typescript"
echo "export * from 'cloudlicenses';" >types.mts
node_modules/.bin/tsc --strict --module nodenext --target es2022 --noEmit types.mts
NODE_EXTRA_CA_CERTS=$CA_FILE node host.mjs
