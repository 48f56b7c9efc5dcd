# shellcheck shell=bash disable=SC2046
# Both ways to link statically give a private copy. The oldest libraries are RHEL 9's, and RHEL 8's are refused.
mkdir sdk && tar -xzf "$ROOT/dist/cloudlicenses-cpp-$VERSION"-linux-*.tar.gz -C sdk --strip-components=1
export PKG_CONFIG_PATH=$PWD/sdk/lib/pkgconfig SSL_CERT_FILE=$CA_FILE
[[ $1 == newest ]] || PATH=/usr/bin:$PATH # the system's compiler: what a newer one builds needs a newer libstdc++
c++ -std=c++17 -fPIC -c plugin.cpp -Isdk/include
cc host.c -o host

# Theirs exports its copy, which has another version.
LC_ALL=C sed "s/${VERSION//./\\.}\\x00/${VERSION//[0-9]/0}\\x00/g" sdk/lib/libcloudlicenses.a >libtheirs.a
c++ -shared plugin.o libtheirs.a -lcurl -lcrypto -o theirs.so

if [[ $1 == newest ]]; then
  cmake -B build -DCMAKE_PREFIX_PATH="$PWD/sdk" --log-level=WARNING && cmake --build build
  ours=build/libplugin.so with=env

  # A vendor's shared library and its programs have one copy between them.
  cmake -S "$ROOT/clients/vendor-template/cpp" -B vendor -DCMAKE_PREFIX_PATH="$PWD/sdk" -DLICENSING_STATIC=ON -DBUILD_SHARED_LIBS=ON --log-level=WARNING
  cmake --build vendor
  [[ $(nm -D vendor/libvector_licensing.so) == *" T cloudlicenses_shutdown"* ]]
else
  c++ -shared plugin.o $(pkg-config --libs cloudlicenses-static) -o ours.so
  ours=./ours.so with=$("$ROOT/.ci/tool" rhel9-libraries)

  # A program links and starts there without a warning, although that libcurl's symbols have no version.
  c++ -shared plugin.o -Lsdk/lib -lcloudlicenses -Wl,-rpath,"$PWD/sdk/lib" -o shared.so
  [[ $("$with" ldd -r shared.so 2>&1) != *@(undefined|no version|not found)* ]]

  refusal=$("$("$ROOT/.ci/tool" rhel8-libraries)" ./host ./theirs.so "$ours" "$VERSION") && exit 1
  [[ $refusal == *"libcurl 7.61.1, and 7.76 or newer"* ]]
fi
[[ $(nm -D "$ours") != *" cloudlicenses_"* && $(objdump -p "$ours") != *libcloudlicenses* ]]
"$with" ./host ./theirs.so "$ours" "$VERSION"
