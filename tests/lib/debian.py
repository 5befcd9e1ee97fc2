"""Makes a minimal Debian in a folder, which gets its packages as this machine does."""
import os
import shutil
import subprocess
from pathlib import Path

MAKE_S = 30 * 60
APT_SETTINGS = "etc/apt/apt.conf.d"


def run(*words: str, **variables: str) -> str:
    env = {**os.environ, **variables, "PATH": os.environ.get("PATH", "") + ":/usr/sbin:/sbin"}
    done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          errors="replace", timeout=MAKE_S, env=env, check=False)
    assert done.returncode == 0, done.stdout[-4000:]
    return done.stdout


def find_mirror(label: str) -> str:
    """The address from which this machine's apt gets an archive of Debian."""
    return run("apt-get", "indextargets", "--format", "$(REPO_URI)", f"Label: {label}", "Component: main").split()[0]


def bootstrap(root: str, release: str, *packages: str) -> None:
    """Like Debian's installer and images, it adds the security archive, which has clang 22 for Debian 12."""
    proxies = {f"{kind}_proxy": address for kind in ("http", "https")
               if (address := run("apt-config", "dump", "--format", "%v%n", f"Acquire::{kind}::Proxy").strip())}
    included = ["--include=" + ",".join(packages)] if packages else []
    run("debootstrap", "--variant=minbase", *included, release, root, find_mirror("Debian"), **proxies)
    with Path(root, "etc/apt/sources.list").open("a") as sources:
        print("deb", find_mirror("Debian-Security"), f"{release}-security main", file=sources)
    for path in Path("/", APT_SETTINGS).iterdir():
        text = path.read_text(errors="replace")
        if "Acquire::" in text and "Invoke" not in text:  # nothing that runs programs of this machine
            shutil.copy(path, Path(root, APT_SETTINGS))
