"""The id by which a browser knows a site again at another path: see `static/storage.js`."""

import hashlib
import re
import secrets
from pathlib import Path

from paxos_engine.lessons.catalog import Course


def site_id(index: Path, course: Course) -> str:
    """Return the id in the page `index` if that was built from the same course, or a new one.

    It is random, because two lecturers may publish the same lessons on one host.
    """
    source = "" if course.is_built_in else str(course.folder.resolve())
    course_tag = hashlib.sha256(source.encode(errors="replace")).hexdigest()[:8]
    page = index.read_text(encoding="utf-8", errors="replace") if index.exists() else ""
    found = re.search(rf'data-site="({course_tag}-[0-9a-f]+)"', page)
    return found[1] if found else f"{course_tag}-{secrets.token_hex(8)}"
