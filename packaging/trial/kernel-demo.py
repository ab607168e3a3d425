"""Runs the demo of an installed sluice in the guest of packaging/trial/kernel, and judges its JSON report.

Usage: kernel-demo.py SLUICE PLANE, where PLANE is the expected data plane, xdp or ipvs
"""

import json
import platform
import socket
import subprocess
import sys

HOST_NAME = "guest-4711"


def check(what: str, holds: bool) -> bool:
    print("ok " if holds else "FAILED ", "demo:", what)
    return holds


def main() -> int:
    socket.sethostname(HOST_NAME)
    # The demo shows its steps on standard error, which becomes the guest's log.
    demo = subprocess.run([sys.argv[1], "demo", "-o", "json"], stdout=subprocess.PIPE, text=True, check=False)
    print(demo.stdout)
    report = json.loads(demo.stdout)
    steps = report["steps"]
    passed = [step["number"] for step in steps if step["passed"]]
    system = platform.freedesktop_os_release()
    plane = sys.argv[2]
    results = [
        check("the report names the kernel", report["kernel"] == platform.release()),
        check("it names the distribution", report["distribution"].startswith(system["ID"])),
        check("it says that SELinux is disabled", report["selinux"] == "disabled"),
        check("it does not contain the host name", HOST_NAME not in demo.stdout),
        check(f"the data plane is {plane}", report["plane"] == plane),
        check("all steps ran", len(steps) == report["step_count"] and report["error"] is None),
        check("all steps passed", len(passed) == len(steps) and report["passed"]),
        check("the exit status is 0", demo.returncode == 0),
    ]
    if plane == "ipvs":
        results.append(check("it says what IPVS cannot do", "no redispatch" in steps[2]["summary"]))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
