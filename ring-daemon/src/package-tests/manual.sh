# shellcheck shell=bash
# Runs the console blocks of a page of the manual on test hosts, and compares what they print with the page. Sourced by the tests
# beside this file.

# shellcheck source=ring-daemon/src/package-tests/containers.sh
. "$(dirname "${BASH_SOURCE[0]}")/containers.sh"

prompt='^(each|host-([1-9]))# (.*)'
page=    # the file that is being followed
hosts=() # those that run, which the prompt each# stands for
token=   # for commands that ask for it
followed=0
trap remove_containers EXIT

fail() {
  echo "${0##*/}: $*" >&2
  for host in "${hosts[@]}"; do
    on "$host" journalctl -q -u 'ring-daemon*' -o cat -n 30 >&2 || true
  done
  exit 1
}

comparable() { # without what differs between runs: numbers, units of ages, and the widths of columns
  sed -E 's/[0-9]+[smh]?/0/g; s/[[:space:]]+/ /g; s/ $//'
}

printed() { # the last command has printed each line of $1, in which … stands for any text
  local line
  comparable <"$scratch/output" >"$scratch/comparable"
  while IFS= read -r line; do
    [ -z "$line" ] || grep -qx -- "$line" "$scratch/comparable" || return 1
  done < <(comparable <<<"$1" | sed 's/[].*[]/\\&/g; s/…/.*/g')
}

# Runs command $2 on host $1 and expects the lines $3. As a reader would, it repeats a command that only looks until it shows them,
# and any command that the daemon was too busy to answer.
run() {
  local code deadline=$((SECONDS + 180)) looks='^(ring-daemon (status|leader|members|voters|ring|owners .*|jobs [a-z]+)|systemctl is-active .*)$'
  echo "host-$1# $2"
  while true; do
    code=0
    on "$1" bash -c "cd /root && $2" <<<"$token" >"$scratch/output" 2>&1 || code=$?
    if [[ $2 =~ $looks ]]; then
      ! printed "$3" || break
    elif [ "$code" != 3 ]; then
      [ "$code" = 0 ] && printed "$3" && break
      deadline=0
    fi
    [ "$SECONDS" -lt "$deadline" ] || fail "the page shows:$3"$'\n'"but it exits with $code and prints:"$'\n'"$(cat "$scratch/output")"
    sleep 2
  done
  sed 's/^ring1-.*/ring1-…/' "$scratch/output"
  token=$(grep '^ring1-' "$scratch/output" || echo "$token")
}

follow() { # the section with the heading $1
  local lines line command='' shown='' where host
  echo "== $1 ($SECONDS s)"
  readarray -t lines < <(awk -v heading="## $1" '/^## / { section = $0 } /^```/ { console = $0 == "```console"; next }
    console && section == heading' "$page")
  for line in "${lines[@]}" 'each# '; do # the last prompt ends the output of the last command
    if [[ $line =~ $prompt ]]; then
      local next=${BASH_REMATCH[3]} next_where=${BASH_REMATCH[2]:-${hosts[*]}}
      if [ -n "$command" ]; then
        for host in $where; do
          run "$host" "$command" "$shown"
        done
        followed=$((followed + 1))
      fi
      command=$next where=$next_where shown=
    else
      shown+=$'\n'$line
    fi
  done
}

copy_package() { # $1.deb to each host, in place of the last one
  for host in "${hosts[@]}"; do
    on "$host" sh -c "rm -f /root/ring-daemon_*.deb && cp /opt/$1.deb /root/ring-daemon_$1_amd64.deb"
  done
}

power_on() { # what host $1 would do while it boots: these containers stop at basic.target
  on "$1" hostname "host-$1"
  on "$1" sh -c "find /etc/systemd/system/multi-user.target.wants -name 'ring-daemon*' -printf '%f ' | xargs systemctl start cron"
}

open_page() {
  page=$(dirname "${BASH_SOURCE[0]}")/../../../docs/$1
  followed=0
}

close_page() {
  [ "$followed" = "$(grep -cE "$prompt" "$page")" ] || fail "the page has commands in a section that this script doesn't follow"
}
