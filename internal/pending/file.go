package pending

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/durable"
)

// A node that stops writes its decisions to a file and takes them up again when it
// starts. The file, little endian:
//
//	"PRDECIDE"   8 bytes
//	version      4 bytes   1
//	node         4 bytes   its number
//	shards       4 bytes   16
//	per chunk:
//	  shard      4 bytes
//	  next       4 bytes   the first item that is not done with
//	  window     8 bytes   milliseconds
//	  length     4 bytes
//	  checksum   4 bytes   CRC-32C of the chunk's 20 bytes before it and its items
//	  items                see chunk
const (
	fileMagic   = "PRDECIDE"
	fileVersion = 1
	fileHead    = len(fileMagic) + 12
	chunkHead   = 24
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Save writes all decisions to a file, which is there as a whole or not at all. The store
// must not be used any more.
func (s *Store) Save(path string) error {
	if s.count.Load() == 0 {
		return nil
	}
	temporary := path + ".new"
	f, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return fmt.Errorf("pending: save the decisions: %w", err)
	}
	w := bufio.NewWriterSize(f, 1<<20)
	err = errors.Join(s.write(w), w.Flush(), f.Sync(), f.Close())
	if err == nil {
		err = durable.Rename(temporary, path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("pending: save the decisions: %w", err), os.Remove(temporary))
	}
	_ = os.WriteFile(path+expectedEnding, nil, 0o600) // the decisions are safe without it
	return nil
}

// expectedEnding ends the name of an empty file, by which Load knows that somebody deleted the decisions.
const expectedEnding = ".expected"

func (s *Store) write(w io.Writer) error {
	head := binary.LittleEndian.AppendUint32([]byte(fileMagic), fileVersion)
	head = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(head, s.node), shardCount)
	if _, err := w.Write(head); err != nil {
		return err
	}
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		defer sh.mu.Unlock()
		for _, q := range sh.queues {
			for _, c := range q.chunks {
				if err := c.write(w, i, q.window); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (c *chunk) write(w io.Writer, shard int, window decision.Time) error {
	head := binary.LittleEndian.AppendUint32(nil, uint32(shard))
	head = binary.LittleEndian.AppendUint32(head, uint32(c.next))
	head = binary.LittleEndian.AppendUint64(head, uint64(window))
	head = binary.LittleEndian.AppendUint32(head, uint32(len(c.data)))
	sum := crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, c.data)
	if _, err := w.Write(binary.LittleEndian.AppendUint32(head, sum)); err != nil {
		return err
	}
	_, err := w.Write(c.data)
	return err
}

// Load takes up the decisions of a file that Save wrote, as many as there is room for,
// and removes it: a later crash must not bring back decisions that ended meanwhile. It
// comes before any other use of the store. A file that is damaged or too large gives the
// decisions up to there, and an error.
func (s *Store) Load(path string) error {
	expected := os.Remove(path+expectedEnding) == nil
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) && !expected {
		return nil
	}
	if err != nil {
		return fmt.Errorf("pending: load the decisions: %w", err)
	}
	err = s.read(bufio.NewReaderSize(f, 1<<20))
	if err != nil {
		err = fmt.Errorf("pending: load the decisions: %w", err)
	}
	return errors.Join(err, f.Close(), os.Remove(path))
}

func (s *Store) read(r io.Reader) error {
	head := make([]byte, fileHead)
	if _, err := io.ReadFull(r, head); err != nil {
		return err
	}
	number := func(i int) uint32 { return binary.LittleEndian.Uint32(head[len(fileMagic)+4*i:]) }
	if string(head[:len(fileMagic)]) != fileMagic || number(0) != fileVersion || number(1) != s.node || number(2) != shardCount {
		return fmt.Errorf("the file is not of this node, or of another build: its head is %q", head)
	}
	for {
		if ok, err := s.readChunk(r); !ok || err != nil {
			return err
		}
	}
}

func (s *Store) readChunk(r io.Reader) (ok bool, err error) {
	head := make([]byte, chunkHead)
	if _, err := io.ReadFull(r, head); err == io.EOF {
		return false, nil
	} else if err != nil {
		return false, err
	}
	shard, next := binary.LittleEndian.Uint32(head), binary.LittleEndian.Uint32(head[4:])
	window, size := decision.Time(binary.LittleEndian.Uint64(head[8:])), binary.LittleEndian.Uint32(head[16:])
	if shard >= shardCount || next > size || size > maxChunk {
		return false, fmt.Errorf("a chunk of shard %d has %d bytes", shard, size)
	}
	c := &chunk{data: make([]byte, size), next: int(next)}
	if _, err := io.ReadFull(r, c.data); err != nil {
		return false, err
	}
	if sum := crc32.Update(crc32.Checksum(head[:20], castagnoli), castagnoli, c.data); sum != binary.LittleEndian.Uint32(head[20:]) {
		return false, fmt.Errorf("a chunk of %d bytes has the checksum %08x, want %08x", size, sum, binary.LittleEndian.Uint32(head[20:]))
	}
	if s.used.Load()+int64(size) > s.options.Bytes {
		return false, fmt.Errorf("they need more than the %d bytes of memory that decisions have now", s.options.Bytes)
	}
	s.shards[shard].take(c, window)
	return true, nil
}

// Unload forgets the decisions that Load took up. It comes before the first call of Due.
func (s *Store) Unload() {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		for _, q := range sh.queues {
			for len(q.chunks) > 0 && q.chunks[0].parts == nil { // only those of the file have no table
				c := q.chunks[0]
				for at, ok := c.decision(); ok; at, ok = c.decision() {
					sh.forget(c, at)
					c.skip()
				}
				sh.removeFirst(q)
			}
		}
		sh.mu.Unlock()
	}
}

// take takes up a chunk that was read. Nothing is added to it.
func (sh *shard) take(c *chunk, window decision.Time) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	q := sh.queue(queueKey{window: window})
	q.chunks = append(q.chunks, c)
	sh.add(c)
	for at, charged := c.next, c.next; at < len(c.data); {
		part, _, to := c.head(at)
		if !part {
			v := viewOf(c, at)
			sh.enter(sh.keyOf(&v), place{c.slot, uint32(at)})
			if v.erased() { // after enter, which drops the decision that it had replaced
				sh.drop(&v, c, at)
			}
			c.charge(sh.store.account(v.tenant), to-charged+indexCost) // with the parts before it
			charged = to
		}
		at = to
	}
}
