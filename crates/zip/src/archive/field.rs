//! Numbers and extra fields, as they are encoded in headers.

use rawzip::extra_fields::ExtraFieldId;

/// Largest number of bytes of extra fields in a header.
pub(super) const EXTRA_MAX: usize = u16::MAX as usize;

pub(super) fn u16_at(bytes: &[u8], at: usize) -> u16 {
    u16::from_le_bytes([bytes[at], bytes[at + 1]])
}

pub(super) fn u32_at(bytes: &[u8], at: usize) -> u32 {
    u32::from_le_bytes([bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]])
}

/// Add an extra field.
pub(super) fn field(id: ExtraFieldId, data: &[u8], out: &mut Vec<u8>) {
    out.extend_from_slice(&id.as_u16().to_le_bytes());
    out.extend_from_slice(&(data.len() as u16).to_le_bytes());
    out.extend_from_slice(data);
}
