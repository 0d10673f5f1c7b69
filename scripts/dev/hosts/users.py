"""What root, the daemon's user, a worker and a stranger may do on one host, and who gets the tokens that clients find by themselves."""

import json
import os
import resource
import shutil
import socket
import subprocess
from pathlib import Path

from network import FOLDER, ROOT, begin, check, end, shell
from waiting import until

DAEMON, WORKER, STRANGER, ADMIN = 60001, 60002, 60003, 60004
CHECKOUT = FOLDER / "checkout"  # where other users can read it
PROGRAM = str(CHECKOUT / "scripts/ring-daemon")
OVERFLOW = 65534  # how Linux shows every user outside a user namespace
ETC = Path("/etc/ring-daemon")
TOKEN = "a-token-that-is-long-enough"
POOL = "/api/v1/pools/cameras"
LISTENER = """
import socket
server = socket.create_server(("127.0.0.1", 7980))
while True:
    with server.accept()[0] as connection:
        print(connection.recv(4096), flush=True)
"""
JAVA = """public class Client { public static void main(String[] words) throws Exception {
  io.ringdaemon.client.Worker.of("cameras").setItems(java.util.List.of("a")); } }"""
GO = """package main
import ("context"; "log"; "time"; ringdaemon "ring-daemon.local/ringdaemon")
func main() {
  ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
  defer cancel()
  log.Fatal(ringdaemon.SetItems(ctx, "cameras", nil, ringdaemon.Options{}))
}"""


def become(user: int) -> list[str]:
    return ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", "env", "RING_DAEMON_ARCHIVE=no", "RING_DAEMON_WAIT=1s"]


def run(user: int, *command: str) -> str:
    """The exit code and the output."""
    result = subprocess.run([*become(user), *command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False, cwd=FOLDER)
    return f"{result.returncode} {result.stdout}"


def curl(user: int, path: str, *options: str) -> str:
    """The body and the status."""
    return run(user, "curl", "-s", "-w", " %{http_code}", *options, "http://127.0.0.1:7980" + path)


def start(user: int, name: str, *options: str) -> subprocess.Popen[bytes]:
    data = FOLDER / name
    data.mkdir(exist_ok=True)
    os.chown(data, user, user)
    with (FOLDER / f"{name}.log").open("a") as log:
        command = [PROGRAM, "run", f"--node-name={name}", f"--data-dir={data}", *options]
        return subprocess.Popen([*become(user), *command], stdout=log, stderr=log, cwd=FOLDER)


def start_daemon(*options: str) -> subprocess.Popen[bytes]:
    daemon = start(DAEMON, "one", "--set=locks.enabled=true", *options)
    until("it leads", lambda: curl(0, "/leader").endswith(" 200"))
    return daemon


def stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    process.wait(60)


def prepare_host() -> None:
    """All of this is visible only in the test's own namespace of mounts."""
    for folder in "checkout", "etc", "etc-work":
        (FOLDER / folder).mkdir()
    shell(f"mount --bind {ROOT} {CHECKOUT}; mount -t overlay etc -o lowerdir=/etc,upperdir={FOLDER}/etc,workdir={FOLDER}/etc-work /etc")
    shutil.rmtree(ETC, ignore_errors=True)
    users = {"ring-daemon": DAEMON, "app": WORKER, "guest": STRANGER, "admin": ADMIN}
    Path("/etc/passwd").write_text("root:x:0:0::/root:/bin/sh\n" + "".join(f"{name}:x:{it}:{it}::/:/bin/sh\n" for name, it in users.items()))
    Path("/etc/group").write_text("root:x:0:\nring-daemon-workers:x:60100:app\n")


def check_roles() -> None:
    items = json.dumps({"items": [{"name": "door", "data": "rtsp://admin:secret@camera"}]})
    check(curl(DAEMON, POOL, "-XPUT", "-d", items).endswith(" 200"), "the daemon's user is an operator")
    check("secret" in curl(0, POOL) and "secret" not in curl(STRANGER, POOL) + curl(WORKER, POOL), "only operators see an item's data")
    check(curl(WORKER, "/v1/kv/setting", "-XPUT", "-dsecret").endswith("true 200"), "a member of the group is a worker")
    check("secret 200" in curl(WORKER, "/v1/kv/setting?raw") and curl(STRANGER, "/v1/kv/setting").endswith(" 403"), "only workers see a value")
    proxied = ("-H", "X-Forwarded-For: 10.0.0.7")
    check("secret" not in curl(0, POOL, *proxied) and curl(0, POOL, "-XDELETE", *proxied).endswith(" 403"), "a visitor of root's proxy only reads")
    for user, words in (WORKER, "leave"), (STRANGER, "leave"), (STRANGER, "job backup --every=1h -- true"):
        refusal = run(user, PROGRAM, *words.split())
        check(0 < refusal.find("ring-daemon-workers") < refusal.find("server.allow_insecure"), f"{words} is refused, with what to do")
    check("ring-daemon-workers" in curl(STRANGER, "/sign-in"), "so is a stranger's browser")
    check("may only read: guest" in run(STRANGER, PROGRAM, "status"), "status names the user whose work is refused")
    check('"code":"work_refused","level":"notice"' in curl(0, "/api/v1/health"), "one refused command is only a notice")
    Path("/etc/group").write_text("root:x:0:\n")
    check("groupadd --system ring-daemon-workers && usermod" in curl(STRANGER, "/sign-in"), "without the group, the advice creates it")
    Path("/etc/group").write_text(f"root:x:0:\nring-daemon-workers:x:{STRANGER}:app\n")
    check(run(STRANGER, PROGRAM, "job", "backup", "--every=1h", "--", "true").startswith("0 "), "a new member of the group can work at once")
    check("work_refused" not in curl(0, "/api/v1/health"), "and the warning ends")
    Path("/etc/group").write_text("root:x:0:\nring-daemon-workers:x:60100:app\n")

    # Linux shows a socket that its owner has closed as root's.
    hit_and_run = f"""
import socket
for _ in range(200):
    with socket.create_connection(("127.0.0.1", 7980)) as it:
        it.sendall(b"DELETE {POOL} HTTP/1.1\\r\\nHost: localhost\\r\\n\\r\\n")
"""
    check(run(STRANGER, "python3", "-c", hit_and_run).startswith("0 ") and "door" in curl(0, POOL), "closing a connection gives no rights")

    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    idle = [socket.create_connection(("127.0.0.1", 7980)) for _ in range(10_000)]
    check("secret" in curl(0, POOL) and "secret" not in curl(STRANGER, POOL), "users are told apart among 10,000 connections")
    for it in idle:
        it.close()


def check_gossip() -> None:
    ports = ("--set=server.http_listen_port=7981", "--set=memberlist.bind_port=7947", "--join=127.0.0.1:7946")
    other = start(STRANGER, "intruder", *ports)
    until("the daemon reports it", lambda: "runs as another user" in (FOLDER / "one.log").read_text())
    until("so does the other", lambda: "runs as another user" in (FOLDER / "intruder.log").read_text())
    check("intruder" not in curl(0, "/api/v1/members"), "another user's daemon can't join")
    stop(other)
    other = start(DAEMON, "two", *ports)
    until("one of the same user joins", lambda: '"two"' in curl(0, "/api/v1/members"))
    stop(other)


def clients() -> dict[str, list[str]]:
    (FOLDER / "Client.java").write_text(JAVA)
    (FOLDER / "main.go").write_text(GO)
    subprocess.run(["go", "-C", str(ROOT / "clients/go"), "build", "-buildvcs=false", "-o", str(FOLDER / "client"), str(FOLDER / "main.go")], check=True)
    python = f"import sys; sys.path.insert(0, '{CHECKOUT}/clients/python'); import ringdaemon; ringdaemon.set_items('cameras', ['a'])"
    node = f"require('{CHECKOUT}/clients/node').once('job', () => {{}}, {{every: '1s', timeout: '2s'}}).catch(error => console.log(error.message))"
    return {
        "the command": [PROGRAM, "pool", "cameras", "--add=a"],
        "Java": ["java", "-cp", f"{CHECKOUT}/ring-daemon/target/lib/*", "Client.java"],
        "Python": ["python3", "-B", "-c", python],
        "Go": [str(FOLDER / "client")],
        "Node.js": ["node", "-e", node],
    }


def check_tokens() -> None:
    ETC.mkdir()
    (ETC / "operator.token").write_text(TOKEN)
    (ETC / "http.auth").write_text(f"operator token admin {TOKEN}\n")
    commands = clients()
    for user, owner, is_trusted in (STRANGER, ADMIN, False), (OVERFLOW, OVERFLOW, False), (DAEMON, ADMIN, True), (ADMIN, ADMIN, True):
        os.chown(ETC / "http.auth", owner, owner)
        heard = FOLDER / f"heard-by-{user}"
        with heard.open("w") as file:
            listener = subprocess.Popen([*become(user), "python3", "-c", LISTENER], stdout=file)
        until("it listens", lambda: "7980" in run(0, "ss", "-Htln"))
        for name, command in commands.items():
            before = heard.read_text().count(TOKEN)
            output = run(0, *command)
            if is_trusted:
                check(heard.read_text().count(TOKEN) > before, f"{name} sends its token to the user {user}")
            else:
                check(TOKEN not in heard.read_text() and "RING_DAEMON_TOKEN_FILE" in output, f"{name} keeps its token from the user {user}, and says why")
                check(("user namespace" in output) == (user == OVERFLOW), f"{name} names user namespaces only for the overflow ID")
        stop(listener)
    daemon = start_daemon(f"--set=server.auth_file={ETC}/http.auth")
    check(run(0, PROGRAM, "pool", "cameras", "--add=b").startswith("0 "), "the package's daemon gets the token")
    stop(daemon)


def check_public_key() -> None:
    keys = FOLDER / "gossip.keys"
    keys.write_text(run(0, PROGRAM, "keygen")[2:])
    code = start(DAEMON, "new", f"--set=memberlist.encryption_keys_file={keys}").wait(120)
    check(code == 2 and "chmod o-r" in (FOLDER / "new.log").read_text(), "a new daemon refuses a key that every user can read")
    stop(start_daemon(f"--set=memberlist.encryption_keys_file={keys}"))


def main() -> None:
    begin("setpriv", "curl", "go", "node")
    os.umask(0o022)
    prepare_host()
    daemon = start_daemon()
    check_roles()
    check_gossip()
    stop(daemon)
    daemon = start_daemon("--set=server.allow_insecure=true")
    check("secret" in curl(STRANGER, POOL), "with allow_insecure, every user is an operator")
    stop(daemon)
    check_public_key()
    check_tokens()
    end()


main()
