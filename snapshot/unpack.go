package snapshot

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

// Unpack makes a snapshot of a stream whose term and index are not known
// beforehand, such as a backup's, checks every size and checksum, and returns its
// name. What is behind the end of the stream is an error too.
func (s *Store) Unpack(r io.Reader) (id string, err error) {
	head, m, err := readHead(r)
	if err != nil {
		return "", err
	}
	in, err := s.Receive(m.Meta)
	if err != nil {
		return "", err
	}
	if _, err := in.Write(head); err != nil {
		return "", errors.Join(err, in.Cancel())
	}
	if _, err := io.Copy(in, r); err != nil {
		return "", errors.Join(err, in.Cancel())
	}
	if err := in.Commit(); err != nil {
		return "", errors.Join(err, in.Cancel())
	}
	return in.ID(), nil
}

// readHead reads a stream up to its first file.
func readHead(r io.Reader) (head []byte, m Manifest, err error) {
	head = make([]byte, headerSize)
	if _, err := io.ReadFull(r, head); err != nil {
		return nil, m, corrupt("is shorter than its header of %d bytes", headerSize)
	}
	if got := string(head[:len(streamMagic)]); got != streamMagic {
		return nil, m, corrupt("starts with %q, want %q: it is no snapshot", got, streamMagic)
	}
	n := binary.LittleEndian.Uint32(head[len(streamMagic)+1:])
	if n > maxManifest {
		return nil, m, corrupt("manifest has %d bytes, at most %d are allowed", n, maxManifest)
	}
	manifest, err := io.ReadAll(io.LimitReader(r, int64(n)))
	if err != nil {
		return nil, m, fmt.Errorf("read the manifest: %w", err)
	}
	m, err = decodeManifest("stream", manifest)
	return append(head, manifest...), m, err
}

// InspectStream reads what a stream holds, and nothing of its files.
func InspectStream(r io.Reader) (*Manifest, error) {
	_, m, err := readHead(r)
	if err != nil {
		return nil, err
	}
	return &m, nil
}

// VerifyStream reads a whole stream, such as a backup's, and checks every size and
// checksum. It writes nothing. check, unless nil, may read each file as it passes; its error
// counts if the file is as written.
func VerifyStream(r io.Reader, check func(name string, content io.Reader) error) (*Manifest, error) {
	head, m, err := readHead(r)
	if err != nil {
		return nil, err
	}
	if v := head[len(streamMagic)]; v != streamVersion {
		return nil, corrupt("has version %d, this build reads version %d", v, streamVersion)
	}
	for i := range m.Files {
		f := &m.Files[i]
		rest, sum := &io.LimitedReader{R: r, N: f.Size}, crc32.New(castagnoli)
		file := io.TeeReader(rest, sum)
		var checked error
		if check != nil {
			checked = check(f.Name, file)
		}
		_, err := io.Copy(io.Discard, file)
		switch size, crc := f.Size-rest.N, sum.Sum32(); {
		case err != nil:
			return nil, fmt.Errorf("read %s: %w", f.Name, err)
		case size != f.Size:
			return nil, corrupt("ends in file %s, after %d of %d bytes", f.Name, size, f.Size)
		case crc != f.CRC32C:
			return nil, corrupt("file %s has checksum %08x, want %08x", f.Name, crc, f.CRC32C)
		case checked != nil:
			return nil, checked
		}
	}
	end := make([]byte, len(streamEnd)+1)
	if n, err := io.ReadFull(r, end); err != io.ErrUnexpectedEOF || string(end[:n]) != streamEnd {
		return nil, corrupt("does not end where it should")
	}
	return &m, nil
}
