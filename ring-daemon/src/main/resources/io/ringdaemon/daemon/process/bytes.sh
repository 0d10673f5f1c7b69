# shellcheck shell=sh
# Becomes the command given, whose words have the escapes of "printf %b". The dot keeps line feeds at the end of a word.
for word do
  word=$(printf '%b.' "$word")
  shift
  set -- "$@" "${word%.}"
done
exec "$@"
