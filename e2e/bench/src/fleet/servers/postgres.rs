//! A PostgreSQL that answers the operator's query for statistics with one row of zeros.

use std::io;

use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    net::TcpStream,
};

use super::invalid;

/// The OID of `float8`.
const FLOAT: u32 = 701;
const IDLE: (u8, &[u8]) = (b'Z', b"I");

pub(super) async fn serve(stream: TcpStream) -> io::Result<()> {
    let mut stream = BufReader::new(stream);
    // The first message has no type, and is answered by "authenticated".
    body(&mut stream).await?;
    send(&mut stream, &[(b'R', &[0; 4]), IDLE]).await?;
    let mut columns = 0;
    loop {
        let kind = stream.read_u8().await?;
        let message = body(&mut stream).await?;
        match kind {
            b'P' => {
                columns = String::from_utf8_lossy(&message)
                    .matches("::float8")
                    .count();
            }
            // The client sends all messages of a query at once, and this one last.
            b'S' => answer(&mut stream, columns).await?,
            _ => (),
        }
    }
}

async fn answer(stream: &mut BufReader<TcpStream>, columns: usize) -> io::Result<()> {
    let count = u16::try_from(columns).map_err(invalid)?.to_be_bytes();
    // An empty name, no table, the type, and neither a size, a modifier nor a format.
    let column = [&[0; 7][..], &FLOAT.to_be_bytes(), &[0; 8]].concat();
    let value = [&8_u32.to_be_bytes()[..], &0_f64.to_be_bytes()].concat();
    let description = [&count[..], &column.repeat(columns)].concat();
    let row = [&count[..], &value.repeat(columns)].concat();
    let messages: [(u8, &[u8]); 7] = [
        (b'1', b""),
        (b'2', b""),
        (b't', &[0; 2]),
        (b'T', &description),
        (b'D', &row),
        (b'C', b"SELECT 1\0"),
        IDLE,
    ];
    send(stream, &messages).await
}

async fn body(stream: &mut BufReader<TcpStream>) -> io::Result<Vec<u8>> {
    let length = usize::try_from(stream.read_u32().await?).map_err(invalid)?;
    let mut body = vec![0; length.saturating_sub(4)];
    stream.read_exact(&mut body).await?;
    Ok(body)
}

async fn send(stream: &mut BufReader<TcpStream>, messages: &[(u8, &[u8])]) -> io::Result<()> {
    let mut bytes = Vec::new();
    for (kind, body) in messages {
        bytes.push(*kind);
        bytes.extend(
            u32::try_from(body.len() + 4)
                .map_err(invalid)?
                .to_be_bytes(),
        );
        bytes.extend(*body);
    }
    stream.write_all(&bytes).await
}
