//! Takes the list of lost packs out of each backup's position. Only 0.1.0 filled it, and each of those packs gets a waiting row.

use super::small_file;
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeMap;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::now_us;
use wizefs_datadir::root::Root;
use wizefs_ledger::{Ledger, Row};
use wizefs_stores::format::{Base, PackName, StoredPack};
use wizefs_stores::settings::{self, PENDING_FILE};
use wizefs_stores::waiting::{Reason, Waiting};
use wizefs_stores::{Slot, Table};

/// A position in format 1. In format 0, [`Lost`] follows it.
#[derive(BorshSerialize, BorshDeserialize)]
struct Position {
    writer: [u8; 16],
    next: u64,
    previous: [u8; 32],
    base: Option<Base>,
    first: u64,
    step_bytes: u64,
    claims: Vec<u64>,
    epoch: [u8; 32],
    height: Option<u64>,
    time_us: u64,
    files: BTreeMap<String, [u8; 32]>,
    lacks: Vec<String>,
}

type Lost = Vec<(PackName, StoredPack)>;

/// What the file of a pending step has before its position: its number, its bytes and its rows.
type Step = (u64, Vec<u8>, Vec<Row>);

pub(super) fn move_lost_packs(root: &Root, ledger: &Ledger) -> Result<()> {
    for slot in Slot::all() {
        convert_row(ledger, slot)?;
        convert_pending_step(root, ledger, slot)?;
    }
    Ok(())
}

fn encode(value: &impl BorshSerialize) -> Result<Vec<u8>> {
    borsh::to_vec(value).map_err(|e| Error::io(Kind::Internal, "cannot encode the position of a backup", &e))
}

fn waiting_rows(slot: Slot, lost: &[(PackName, StoredPack)]) -> Vec<Row> {
    let row = |(pack, stored): &(PackName, StoredPack)| {
        Waiting::row(slot, &pack.object(), Some(&Waiting::of_pack(Reason::Missing, now_us(), pack, stored)))
    };
    lost.iter().flat_map(|lost| slot.backed_up(row(lost))).collect()
}

fn convert_row(ledger: &Ledger, slot: Slot) -> Result<()> {
    let key = slot.key(Table::Position, &[]);
    let Some(row) = ledger.local(&key)? else { return Ok(()) };
    // A row in format 1 is too short for this.
    let Ok((position, lost)) = borsh::from_slice::<(Position, Lost)>(&row) else { return Ok(()) };

    let mut rows = waiting_rows(slot, &lost);
    rows.push((key, Some(encode(&position)?)));
    Ok(ledger.write_local(&rows)?)
}

fn convert_pending_step(root: &Root, ledger: &Ledger, slot: Slot) -> Result<()> {
    let Some(file) = small_file::read(&slot.folder(root).join(PENDING_FILE))? else { return Ok(()) };
    let Ok((step, position, lost, packs)) = borsh::from_slice::<(Step, Position, Lost, Vec<PackName>)>(&file) else {
        return Ok(());
    };

    ledger.write_local(&waiting_rows(slot, &lost)).and_then(|()| ledger.sync())?;
    settings::save_secret(root, slot, PENDING_FILE, &encode(&(step, position, packs))?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use wizefs_ledger::{LogKey, OpenOptions, Wallet};

    fn zeroed<T: BorshDeserialize>() -> T {
        T::deserialize(&mut [0; 256].as_slice()).unwrap()
    }

    fn lost(name: &str) -> Lost {
        vec![(PackName { name: name.to_owned(), ..zeroed() }, zeroed())]
    }

    #[test]
    fn the_lost_packs_of_the_row_and_of_a_pending_step_wait() {
        let folder = tempfile::tempdir().unwrap();
        let (root, slot) = (Root::new(folder.path()), Slot::FIRST);
        root.create().unwrap();
        let options = OpenOptions::new(Wallet::generate().unwrap(), LogKey::generate().unwrap()).create();
        let ledger = Ledger::open(&root.ledger(), OpenOptions { stamp_bits: 0, ..options }).unwrap();

        let (position, step) = (Position { next: 7, ..zeroed() }, zeroed::<Step>());
        let packs = vec![zeroed::<PackName>()];
        let key = slot.key(Table::Position, &[]);
        ledger.write_local(&[(key.clone(), Some(encode(&(&position, lost("a"))).unwrap()))]).unwrap();
        let pending = encode(&(&step, &position, lost("b"), &packs)).unwrap();
        settings::save_secret(&root, slot, PENDING_FILE, &pending).unwrap();

        for _ in ["the first time", "after a kill"] {
            move_lost_packs(&root, &ledger).unwrap();
            assert_eq!(ledger.local(&key).unwrap(), encode(&position).ok());
            let pending = std::fs::read(slot.folder(&root).join(PENDING_FILE)).unwrap();
            assert_eq!(pending, encode(&(&step, &position, &packs)).unwrap());
            assert_eq!(Vec::from_iter(Waiting::all(&ledger, slot).unwrap().into_keys()), ["packs/a", "packs/b"]);
        }
    }
}
