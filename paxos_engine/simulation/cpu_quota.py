"""Reads the CPU limit that a container or a service has from Linux's control groups."""

import math
from pathlib import Path


def cpu_quota(root: Path = Path("/")) -> int | None:
    """Return this process's limit in processors, rounded up, or None if it has none.

    Args:
        root: the folder that holds `proc` and `sys`.
    """
    mount = root / "sys/fs/cgroup"
    limits = []
    for line in _read(root / "proc/self/cgroup").splitlines():
        _, controllers, path = line.split(":", 2)
        group = Path(path.lstrip("/"))
        for ancestor in (group, *group.parents):
            if not controllers:  # cgroup v2
                quota, _, period = _read(mount / ancestor / "cpu.max").partition(" ")
            elif "cpu" in controllers.split(","):
                folder = _v1_cpu_mount(mount) / ancestor
                quota = _read(folder / "cpu.cfs_quota_us")
                period = _read(folder / "cpu.cfs_period_us")
            else:
                break
            if quota.isdecimal() and period.isdecimal():  # "max" and "-1" mean no limit
                limits.append(math.ceil(int(quota) / int(period)))
    return min(limits, default=None)


def _v1_cpu_mount(mount: Path) -> Path:
    """Return the folder of the controller `cpu`, which may share it, as in `cpu,cpuacct`."""
    shared = (folder for folder in mount.glob("*,*") if "cpu" in folder.name.split(","))
    return next(shared, mount / "cpu")


def _read(path: Path) -> str:
    """Return the file's text, or nothing if this system lacks it."""
    try:
        return path.read_text(encoding="utf-8", errors="surrogateescape").strip()
    except OSError:
        return ""
