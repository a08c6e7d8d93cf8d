//! Random bytes and texts, for secrets and temporary names.

pub fn bytes<const COUNT: usize>() -> std::io::Result<[u8; COUNT]> {
    let mut random = [0; COUNT];
    rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
    Ok(random)
}

/// 128 random bits in hex.
pub fn text() -> std::io::Result<String> {
    Ok(crate::hex(&bytes::<16>()?))
}
