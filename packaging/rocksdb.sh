#!/usr/bin/env bash
# Builds the RocksDB that the crate librocksdb-sys contains, and prints the folder with the library: packaging/rocksdb.sh FOLDER
#
# The crate compiles 343 files one by one, and spends most of that time on reading the same headers again. Here clang reads the
# common headers once, and each of about twenty units includes many files, as RocksDB's own make target `unity.a` does. The crate
# then uses the finished library, because ROCKSDB_LIB_DIR and ROCKSDB_STATIC name it. Sources and definitions are those of the
# crate's build.rs, the optimisation is that of RocksDB's own Makefile.
set -euo pipefail
folder=$1
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# Lines of source in one unit. With more, a unit needs more memory (with this many, 1 GB). With fewer, the headers are read more
# often.
readonly unit_lines=11000
# Parts of RocksDB that wizefs never calls. If it begins to call one, the linker names the missing function.
readonly unused='^(tools/|test_util/transaction|utilities/(backup|blob_db|cache_dump|env_mirror|fault_injection|'\
'persistent_cache|secondary_index|simulator_cache|sorted_run|transactions/(lock|optimistic|pessimistic|transaction_|write_)))'
# Parts that must be linked, but that the ledger's settings leave idle. They are not optimised.
readonly idle='^(utilities/|cache/(clock|compressed|tiered|secondary)|table/(adaptive|cuckoo|external|plain|sst_file)|'\
'env/(env_chroot|env_encryption|fs_on_demand|fs_remap|mock)|memtable/(hash|vector|wbwi)|db/(blob/|experimental|external|'\
'forward|import|repair|db_impl/db_impl_(follower|secondary)|compaction/compaction_(picker_fifo|picker_universal|service)))'

fail() { printf 'rocksdb.sh: RocksDB does not compile: see above\n' >&2; exit 1; }

crate_folder() {
    cargo metadata --locked --format-version 1 --filter-platform "$(rustc -vV | sed -n 's/^host: //p')" |
        grep -o "\"manifest_path\":\"[^\"]*/$1-[0-9][^\"/]*/Cargo.toml\"" | head -n 1 | cut -d'"' -f4 | xargs dirname
}

crate=$(crate_folder librocksdb-sys)
lz4=$(crate_folder lz4-sys)
# A change of this script makes a new library.
out="$folder/${crate##*/librocksdb-sys-}-$(cksum <packaging/rocksdb.sh | cut -d' ' -f1)"
if [ -e "$out/librocksdb.a" ]; then
    printf '%s\n' "$out"
    exit 0
fi

work="$out.part"
mkdir -p "$work"
cd "$work"
# Wait, because two builds at the same time would write the same files.
exec 9>lock
flock 9
[ ! -e "$out/librocksdb.a" ] || { printf '%s\n' "$out"; exit 0; }
rm -f ./*.cc ./*.o

flags=(-std=c++20 -fPIC -ffunction-sections -fdata-sections -w -include cstdint
    -I"$crate/rocksdb/include" -I"$crate/rocksdb" -I"$crate" -I"$lz4/liblz4/lib" -DLZ4=1 -DNDEBUG=1
    -DHAVE_ALIGNED_NEW -DHAVE_UINT128_EXTENSION -DOS_LINUX -DROCKSDB_PLATFORM_POSIX -DROCKSDB_LIB_IO_POSIX
    -DROCKSDB_SCHED_GETCPU_PRESENT -DROCKSDB_AUXV_GETAUXVAL_PRESENT -DROCKSDB_FALLOCATE_PRESENT -DROCKSDB_RANGESYNC_PRESENT)

# Write the units O$1-NN.cc, which include the files that are named on standard input. The argument is their optimisation.
write_units() {
    while read -r file; do printf '%s %s\n' "$(wc -l <"$crate/rocksdb/$file")" "$file"; done |
        awk -v most="$unit_lines" -v level="$1" '
            unit == 0 || lines + $1 > most { unit++; lines = 0 }
            { lines += $1; printf "#include \"%s\"\n", $2 > sprintf("O%d-%02d.cc", level, unit) }'
}

# The crate has its own build_version.cc beside RocksDB's folder.
grep -Ev -e '^util/build_version.cc$' -e "$unused" "$crate/rocksdb_lib_sources.txt" >sources
grep -Ev "$idle" sources | write_units 2
grep -E "$idle" sources | write_units 0
echo '#include "build_version.cc"' >O0-version.cc

printf '#include "%s"\n' db/db_impl/db_impl.h rocksdb/utilities/options_type.h >common.h
precompile() { clang++ "${flags[@]}" "-$1" -fpch-instantiate-templates -x c++-header common.h -o "$1.pch"; }
precompile O2 &
precompile O0 &
for _ in O2 O0; do wait -n || fail; done

# compile_together UNIT LEVEL saves the compiler's messages in UNIT.log.
compile_together() { clang++ -include-pch "$2.pch" "${flags[@]}" "-$2" -c "$1.cc" -o "$1.o" 2>"$1.log"; }

compile() {
    local unit="${1%.cc}" level="${1%%-*}" number=0 line
    compile_together "$unit" "$level" && return 0
    # clang refuses the common headers if one of them has changed, as in an upgrade of the system during the build.
    if grep -q 'has been modified since the precompiled header' "$unit.log"; then
        precompile "$level" || return 1
        compile_together "$unit" "$level" && return 0
    fi

    cat "$unit.log" >&2
    printf 'rocksdb.sh: clang cannot compile %s, so its files are compiled one by one, which takes longer\n' "$1" >&2
    while read -r line; do
        number=$((number + 1))
        printf '%s\n' "$line" >"$unit-$number.cc"
        "${CXX:-g++}" "${flags[@]}" "-$level" -c "$unit-$number.cc" -o "$unit-$number.o" || return 1
    done <"$1"
}

units=(O2-*.cc O0-*.cc)
next=0
for unit in "${units[@]}"; do
    if [ "$next" -ge "$(nproc)" ]; then
        wait -n || fail
    fi
    next=$((next + 1))
    [ ! -t 2 ] || printf '\rRocksDB: part %d of %d' "$next" "${#units[@]}" >&2
    compile "$unit" &
done
for _ in $(jobs -p); do wait -n || fail; done
[ ! -t 2 ] || printf '\n' >&2

# Of a template that several units contain, the linker keeps the first copy, which must be the optimised one.
"${LD:-ld}" -r --unique -o all.o O2-*.o O0-*.o
"${AR:-ar}" crs librocksdb.a all.o
mkdir -p "$out"
mv librocksdb.a "$out/"
rm -rf "$work"
printf '%s\n' "$out"
