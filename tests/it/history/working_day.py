"""Works in the mount `m` in seeded steps. After each, it prints a quiet moment, and copies the tree into `trees`."""

import random
import shutil
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path

rng = random.Random(int(sys.argv[1]))
top = Path("m")
for step in range(30):
    files = sorted(path for path in top.rglob("*") if path.is_file())
    kind = rng.choice(["create", "overwrite", "replace", "delete", "move"]) if len(files) > 3 else "create"
    if kind == "create":
        (top / str(step)).mkdir()
        for name in "abc":
            (top / str(step) / name).write_bytes(rng.randbytes(rng.randrange(1, 50_000)))
    for path in rng.sample(files, 2) if kind != "create" else []:
        if kind == "overwrite":
            path.write_bytes(rng.randbytes(100))
        elif kind == "replace":
            path.with_suffix(".new").write_bytes(rng.randbytes(100))
            path.with_suffix(".new").replace(path)
        elif kind == "delete":
            path.unlink()
        else:
            path.rename(top / f"{step}-{path.parent.name}-{path.name}")

    print(step, datetime.now(UTC).isoformat())
    shutil.copytree(top, Path("trees") / str(step))
    # This returns when the log has the saves, and takes no snapshot.
    subprocess.run([sys.argv[2], "list", "s", "--deleted"], check=True, capture_output=True)
