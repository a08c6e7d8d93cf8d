//! Archives of other programs as buckets.

use super::handmade::{Member, archive};
use super::zip::walk;
use std::fs::File;
use std::io::Write;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_fs::{BucketPath, ChangeSink, FsError, MemorySink, Row, ZipFs};

fn on_windows(name: &[u8], content: &str) -> Member {
    Member { made_by: (0, 20), ..Member::new(name, content) }
}

#[test]
fn nobody_concludes_from_the_links_of_a_directory_that_there_are_none_in_it() {
    let fs =
        ZipFs::open(File::open(archive(&[Member::new("a/b/c", "")]).path()).unwrap(), Default::default(), None, None)
            .unwrap();
    assert_eq!(walk(&fs)["a"].stat.nlink, 1);
}

#[test]
fn a_bucket_continues_to_show_the_paths_that_the_ledger_has_of_it() {
    let spanish = |name: &str| oem_cp::encode_string_lossy(name, &oem_cp::code_table::ENCODING_TABLE_CP437);
    let members = [
        Member::new("settings", "first"),
        Member::new("settings", "second"),
        on_windows(&spanish("Año nuevo.txt"), "x"),
        on_windows(&spanish("España.jpg"), "x"),
        on_windows(&spanish("Información.pdf"), "x"),
        Member { attributes: 0o177777 << 16, ..Member::new("odd", "") },
    ];
    let file = archive(&members);
    let shown = |sink: &Arc<MemorySink>| {
        let opened = super::zip::bucket(file.path(), Arc::clone(sink));
        let bucket = &opened.bucket;
        bucket.import(&mut |_| ControlFlow::Continue(())).unwrap();
        let root = BucketPath::new("").unwrap();
        let found = bucket.list(&root).unwrap().into_iter().map(|found| found.path.to_string());
        let text = std::io::read_to_string(bucket.open_file(&BucketPath::new("settings").unwrap()).unwrap()).unwrap();
        bucket.close().unwrap();
        (found.collect::<Vec<_>>().join(", "), text)
    };
    let sink = Arc::default();
    let now =
        ("Año nuevo.txt, España.jpg, Información.pdf, odd, settings, settings (1)".to_owned(), "second".to_owned());
    assert_eq!(shown(&sink), now);
    assert_eq!(shown(&sink), now);
    // Remove the row, as in a bucket that was recorded before there was a second convention.
    sink.submit(&[], &[], &[Row { key: b"zip-convention".to_vec(), value: None }]).unwrap();
    let before = ("A寸 nuevo.txt, Espa兀.jpg, Informaci▋.pdf, settings, settings (1)".to_owned(), "first".to_owned());
    assert_eq!(shown(&sink), before);
}

#[test]
fn parts_of_a_member_are_read_and_checked_without_the_rest() {
    let text: Vec<u8> = (0..2_000_000_u32).flat_map(|number| format!("{number} ").into_bytes()).collect();
    let mut packer = flate2::write::DeflateEncoder::new(Vec::new(), flate2::Compression::fast());
    packer.write_all(&text).unwrap();
    let packed = Some((8, text.len() as u64, crc32fast::hash(&text)));
    let members = [
        Member { packed, ..Member::new("large", packer.finish().unwrap()) },
        Member::new("small", &text[..1000]),
        Member::new("empty", ""),
    ];
    let file = archive(&members);
    let opened = super::zip::bucket(file.path(), Arc::default());
    opened.bucket.import(&mut |_| ControlFlow::Continue(())).unwrap();
    for (name, text) in [("large", &text[..]), ("small", &text[..1000]), ("empty", b"")] {
        let (path, size) = (BucketPath::new(name).unwrap(), text.len() as u64);
        let content = opened.bucket.open_for_parts(&path, size, blake3::hash(text).as_bytes()).unwrap();
        for (first, last) in [(size / 2, size / 2 + 300_000), (7, 9), (0, size)] {
            let last = last.min(size.saturating_sub(1));
            let mut pieces = content.pieces(first, last);
            let mut read = Vec::new();
            while let Some(piece) = pieces.next_piece().unwrap() {
                read.extend_from_slice(&piece);
            }
            assert!(
                read == text[(first as usize).min(text.len())..text.len().min(last as usize + 1)],
                "{name} {first}"
            );
        }
        let other = opened.bucket.open_for_parts(&path, size, &[7; 32]);
        assert!(matches!(other, Err(FsError::Damaged(_))), "{name}");
    }
}
