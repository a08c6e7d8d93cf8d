//! Packs that the store loses for a while.

use super::{DECRYPTED, with_store};

/// `docs/big` at `$then` is in several packs that only the store has. `$packs` names them, oldest first.
const OLD_VERSION: &str = "noise 20M > big; wizefs put big docs; wizefs sync --offsite; then=$(date +%FT%T.%N)
    packs=$(find store/packs -size +1M -printf '%f\\n' | sort); test $(wc -w <<< $packs) -ge 2
    wizefs put a docs/big; wizefs sync --offsite; mkdir away
    rm root/versions/*/0*";

#[test]
fn a_version_in_several_packs_survives_their_return_one_by_one_and_the_erasure_of_another_file() {
    with_store().shell(&format!(
        "{OLD_VERSION}
        for pack in $packs; do mv store/packs/$pack away; done; never 26 wizefs offsite check
        for pack in $packs; do
            echo $pack > a; wizefs put a docs; wizefs forget --yes --content docs/a
            mv away/$pack store/packs; wizefs offsite check
        done
        wizefs offsite prune docs --yes; wizefs offsite rescue rescue docs/big --at $then --to back; cmp big back/big"
    ));
}

#[test]
fn a_version_in_several_packs_returns_with_its_removed_store() {
    with_store().shell(&format!(
        "{OLD_VERSION}
        wizefs offsite remove --force; wizefs offsite add store --recovery rescue --take-over; wizefs offsite check
        wizefs get big docs - --at $then | cmp - big"
    ));
}

#[test]
fn a_pack_that_returns_damaged_is_salvaged_and_an_intact_one_catches_up_with_an_erasure() {
    with_store().shell(&format!(
        "{DECRYPTED}; echo secret-content > secret; noise 200K > b; noise 200K c > c
        wizefs node; wizefs sync --offsite; for name in secret b c; do wizefs put $name docs; done; wizefs sync --offsite; then=$(date +%FT%T.%N)
        for name in secret b c; do wizefs put a docs/$name; done; wizefs sync --offsite; wizefs stop
        pack=$(ls -S store/packs | sed -n 1p); rm root/versions/*/0*; mv store/packs/$pack away
        never 26 wizefs offsite check; wizefs forget --yes --content docs/secret
        head -c -90000 away > store/packs/$pack; wizefs offsite check
        wizefs get b docs - --at $then | cmp - b; never 14 wizefs get c docs - --at $then
        mv away store/packs/$pack; never 14 wizefs offsite rescue rescue docs/secret --at $then --to back
        wizefs offsite check; wizefs get c docs - --at $then | cmp - c; decrypted > all; never 1 grep -a secret-content all"
    ))
    ;
}

#[test]
fn a_replaced_content_that_returns_still_waits() {
    with_store().shell(
        "wizefs create now --versions present; noise 100K > b; wizefs put b now; wizefs sync --offsite; then=$(date +%FT%T.%N)
        wizefs put a now/b; wizefs sync --offsite; pack=$(ls -S store/packs/* | sed -n 1p)
        mv $pack away; never 26 wizefs offsite check; mv away $pack; wizefs offsite check; wizefs sync --offsite
        wizefs offsite rescue rescue now/b --at $then --to back; cmp b back/b",
    );
}

#[test]
fn removing_the_store_fetches_a_returned_pack_and_adding_it_again_revives_nothing_erased() {
    with_store().shell(
        "noise 100K > b; wizefs put b docs; wizefs sync --offsite; then=$(date +%FT%T.%N); wizefs put a docs/b; wizefs sync --offsite
        pack=$(ls -S store/packs | sed -n 1p); rm root/versions/*/0*; mv store/packs/$pack away
        never 26 wizefs offsite check; mv away store/packs/$pack; wizefs offsite remove; wizefs get b docs - --at $then | cmp - b
        wizefs forget --yes --content docs/b; wizefs bucket versions docs off --yes; wizefs bucket versions docs on
        wizefs offsite add store --recovery rescue --take-over; wizefs offsite check; never 14 wizefs get b docs - --at $then",
    );
}
