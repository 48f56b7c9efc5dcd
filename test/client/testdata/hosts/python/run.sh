export UV_PYTHON_DOWNLOADS=never UV_CACHE_DIR=${UV_CACHE_DIR:-$HOME/.cache/cloudlicenses/python}
uv=$ROOT/clients/python/build/uv/bin/uv
# The interpreters are the first and the last of those on which the library's own tests have to run.
read -ra versions < <(sed -n 's/^VERSIONS := //p' "$ROOT/clients/python/Makefile")
version=${versions[-1]} resolution=highest
[[ $1 == newest ]] || version=${versions[0]} resolution=lowest-direct
python=$(compgen -G "${PYENV_ROOT:-$HOME/.pyenv}/versions/$version.*/bin/python" | tail -n 1) || python=$version
"$uv" venv -q --python "$python" venv

# The host asks for what the wheel allows, so that these count as its direct dependencies.
wheel=$ROOT/dist/cloudlicenses-$VERSION-py3-none-any.whl
python3 -m zipfile -e "$wheel" wheel
sed -nE 's/^Requires-Dist: ([^;]*).*/\1/p' wheel/*.dist-info/METADATA >requirements.txt
echo 'httpcore>=1' >>requirements.txt # as httpx does
"$uv" pip install --python venv --resolution "$resolution" -r requirements.txt "$wheel[verify]"
SSL_CERT_FILE=$CA_FILE venv/bin/python host.py
