//! A person's week, in every combination of bucket, place and way in.
//!
//! Each test is one kind of bucket and one way in. It takes one place, so that all pairs occur. `./start.sh soak` takes all places,
//! and both accounts.
//! A new feature adds its steps to [`week`], and to [`ways`] where a way in has its own means for them.

mod browser;
mod office;
mod ways;
mod week;

use office::{Bucket, Office, Place};
use ways::WayIn;

const BUCKETS: [Bucket; 4] = [Bucket::Own, Bucket::InPlace, Bucket::Lz, Bucket::Encrypted];
const PLACES: [Place; 3] = [Place::Alone, Place::Home, Place::OtherNode];
const WAYS: [WayIn; 6] = [WayIn::Mount, WayIn::Command, WayIn::Rest, WayIn::WebDav, WayIn::Grpc, WayIn::Interface];

fn place_for(bucket: Bucket, way: WayIn) -> Place {
    PLACES[(bucket as usize + way as usize) % PLACES.len()]
}

fn travel(bucket: Bucket, way_in: WayIn) {
    let takes_all = std::env::var_os("WIZEFS_TEST_EXHAUSTIVE").is_some();
    for place in PLACES.into_iter().filter(|place| takes_all || *place == place_for(bucket, way_in)) {
        eprintln!("{bucket:?}, {place:?}, {way_in:?}");
        let way = or_skip!(way_in.open());
        let office = or_skip!(Office::new(bucket, place));
        week::live(&office, &*way);
    }
}

#[test]
fn every_pair_occurs() {
    for place in PLACES {
        for bucket in BUCKETS {
            assert!(WAYS.iter().any(|way| place_for(bucket, *way) == place), "{bucket:?}, {place:?}");
        }
        for way in WAYS {
            assert!(BUCKETS.iter().any(|bucket| place_for(*bucket, way) == place), "{way:?}, {place:?}");
        }
    }
}

/// A module for each way in, with one test for each kind of bucket.
macro_rules! through {
    ($($module:ident: $way:ident { $($(#[$long:meta])? $name:ident: $bucket:ident,)* })*) => {$(
        mod $module {$(
            #[test]
            $(#[$long])?
            fn $name() {
                super::travel(super::Bucket::$bucket, super::WayIn::$way);
            }
        )*}
    )*};
}

through! {
    mount: Mount {
        own_folder_as_root: Own,
        #[ignore = "long"] campaign_in_place: InPlace,
        #[ignore = "long"] soak_lz: Lz,
        #[ignore = "long"] campaign_encrypted: Encrypted,
    }
    command: Command {
        #[ignore = "long"] soak_own_folder: Own,
        #[ignore = "long"] soak_in_place: InPlace,
        #[ignore = "long"] campaign_lz_as_root: Lz,
        #[ignore = "long"] campaign_encrypted: Encrypted,
    }
    rest: Rest {
        #[ignore = "long"] soak_own_folder: Own,
        in_place: InPlace,
        #[ignore = "long"] soak_lz: Lz,
        #[ignore = "long"] campaign_encrypted_as_root: Encrypted,
    }
    webdav: WebDav {
        #[ignore = "long"] soak_own_folder: Own,
        #[ignore = "long"] soak_in_place: InPlace,
        #[ignore = "long"] campaign_lz: Lz,
        #[ignore = "long"] campaign_encrypted_as_root: Encrypted,
    }
    grpc: Grpc {
        #[ignore = "long"] soak_own_folder: Own,
        #[ignore = "long"] campaign_in_place_as_root: InPlace,
        #[ignore = "long"] soak_lz: Lz,
        #[ignore = "long"] soak_encrypted: Encrypted,
    }
    interface: Interface {
        #[ignore = "long"] campaign_own_folder: Own,
        #[ignore = "long"] soak_in_place: InPlace,
        #[ignore = "long"] soak_lz: Lz,
        #[ignore = "long"] soak_encrypted: Encrypted,
    }
}
