# A job that extends .cloudlicenses-seat holds a license seat while its script runs.
# It needs the variables LICENSE_SERVER_URL, LICENSE_API_KEY (masked) and LICENSE_PRODUCT.
# Its before_script and after_script replace those under `default:`; !reference brings them back.
#
# The script, after_script and a keeper in the background share a folder beside the project's:
# `held` exists while the job wants the seat, `lease` has its ID, and `ended` the exit code of `run`.
.cloudlicenses-seat:
  before_script:
    - | # Check out a license seat
      seat_folder="${CI_PROJECT_DIR:?}.tmp/cloudlicenses-${CI_JOB_ID:?}"
      seat_shell=$(exec sh -c 'echo "$PPID"') # the runner's subshell, which $$ is not

      seat_keep() {
        set +e
        trap : HUP INT TERM # it has to see `run` to its end
        # shellcheck disable=SC2016 # the inner shell expands them
        "${LICENSE_PROGRAM:-cloudlicenses}" run --return-at-exit --product="$LICENSE_PRODUCT" \
          --wait="${LICENSE_WAIT:-30m}" --count="${LICENSE_COUNT:-1}" --no-overage="$seat_no_overage" \
          --user="${LICENSE_USER:-gitlab:$CI_PROJECT_PATH}" --vendor="${LICENSE_VENDOR:-}" \
          --app-version="${LICENSE_APP_VERSION:-}" --ttl="${LICENSE_TTL:-5m}" --ca-file="${LICENSE_CA_FILE:-}" \
          -- sh -c 'echo "$CLOUDLICENSES_LEASE_ID" >"$0" && exec sleep 2147483647' "$seat_folder/lease" &
        while [ -e "$seat_folder/held" ] && kill -0 "$seat_shell" && kill -0 $!; do sleep 1; done 2>/dev/null
        kill $! 2>/dev/null
        wait $! 2>/dev/null # or dash prints "Terminated"
        seat_code=$?
        [ ! -d "$seat_folder" ] || echo $seat_code >"$seat_folder/ended"
      }

      # A container ends with the script, so the script waits until the seat is back.
      seat_release() {
        rm -f "$seat_folder/held"
        seat_patience=15
        while [ ! -s "$seat_folder/ended" ] && [ $((seat_patience -= 1)) -ge 0 ]; do sleep 1; done
      }

      case ${LICENSE_OVERAGE:-true} in
        true) seat_no_overage=false ;;
        false) seat_no_overage=true ;;
        *) echo 'LICENSE_OVERAGE is neither true nor false' >&2 && exit 2 ;;
      esac
      [ -n "${LICENSE_PRODUCT:-}" ] || { echo 'LICENSE_PRODUCT is not set' >&2 && exit 2; }
      rm -rf "$seat_folder"
      mkdir -p "$seat_folder"
      : >"$seat_folder/held"
      (seat_keep &) # no child of this shell, or a `wait` in the script would never end
      trap seat_release EXIT
      until [ -s "$seat_folder/lease" ]; do
        [ ! -s "$seat_folder/ended" ] || exit "$(cat "$seat_folder/ended")"
        sleep 1
      done
      CLOUDLICENSES_LEASE_ID=$(cat "$seat_folder/lease")
      export CLOUDLICENSES_LEASE_ID
      echo "Holding $CLOUDLICENSES_LEASE_ID until the script ends."
  after_script:
    - | # Return the license seat, in case the script was killed
      seat_folder="${CI_PROJECT_DIR:?}.tmp/cloudlicenses-${CI_JOB_ID:?}"
      seat_lease=$(cat "$seat_folder/lease" 2>/dev/null || true)
      rm -rf "$seat_folder"
      if [ -n "$seat_lease" ]; then
        "${LICENSE_PROGRAM:-cloudlicenses}" return --ca-file="${LICENSE_CA_FILE:-}" "$seat_lease" ||
          echo "$seat_lease was not returned; it will expire." >&2
      fi
