package lakefile

import (
	"context"
	"errors"

	"github.com/parquet-go/parquet-go"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/erasure"
	"github.com/praetor-engine/praetor/internal/objectstore"
)

// Removal says which of a tenant's rows are to go: those of customers and imports, before a
// place in the log and a time.
type Removal struct {
	Customers, Imports map[string]Before
	// Now is the present time. A decision with a later one is from a clock that was ahead, and counts
	// as made before the erasure.
	Now decision.Time
}

// Before is what the rows to be removed are before.
type Before struct {
	Index uint64        // of the log, for interactions
	At    decision.Time // for decisions
}

// Add adds the rows of a customer, or without one those of an import.
func (r *Removal) Add(customerID, importID string, b Before) {
	if r.Customers == nil {
		r.Customers, r.Imports = map[string]Before{}, map[string]Before{}
	}
	if customerID != "" {
		r.Customers[customerID] = b
	} else {
		r.Imports[importID] = b
	}
}

// Takes reports whether an interaction with a log index is to go.
func (r *Removal) Takes(customerID, importID string, index uint64) bool {
	return index < r.Customers[customerID].Index || index < r.Imports[importID].Index
}

// Files lists the files that rows may have to be removed from.
func (r *Removal) Files(ctx context.Context, store objectstore.Store, tenant string) ([]File, error) {
	all, err := files(ctx, store, interactions, tenant)
	if err != nil {
		return nil, err
	}
	more, err := files(ctx, store, decisions, tenant)
	return append(all, more...), err
}

// Apply writes a file again without the rows that are to go. A file without such rows is not
// touched, and of most only the ends are read.
func (r *Removal) Apply(ctx context.Context, store objectstore.Store, f *File) (removed int, err error) {
	defer recovered(f.Name, &err)
	if may, err := r.mayConcern(ctx, store, f); err != nil || !may {
		return 0, err
	}
	return removeRows(ctx, store, f, r.Takes, func(customerID string, at decision.Time) bool {
		b, ok := r.Customers[customerID]
		return ok && (at < b.At || r.Now != 0 && at > r.Now)
	})
}

// removeRows writes a file of either table again without some rows.
func removeRows(ctx context.Context, store objectstore.Store, f *File,
	interaction func(customerID, importID string, index uint64) bool, decided func(customerID string, at decision.Time) bool,
) (removed int, err error) {
	if f.Table == decisions {
		return rewrite(ctx, store, f, func(d *Decision) bool { return decided(d.CustomerID, decision.Time(d.Timestamp)) }, "customerId")
	}
	return rewrite(ctx, store, f, func(i *Interaction) bool {
		id, _ := decision.ParseInteractionID(i.InteractionID)
		return interaction(i.CustomerID, i.ImportID, id.Index)
	}, "customerId", "importId")
}

// EraseAgain repeats the erasures of a tenant's customers and imports. It reads all of the tenant's
// files: their filters need ids, and erasures have only hashes.
func EraseAgain(ctx context.Context, store objectstore.Store, tenant string, erased []erasure.Erasure) error {
	var latest erasure.List
	for _, e := range erased {
		switch {
		case e.TenantID != tenant:
		case e.Kind == erasure.Tenant:
			latest = erasure.List{} // these were of a former tenant with this id
		default:
			latest.Add(e)
		}
	}
	if len(latest.After(0)) == 0 {
		return nil
	}
	of := func(kind erasure.Kind, id string) erasure.Erasure {
		e, _ := latest.Latest(kind, tenant, id)
		return e
	}
	all, err := (&Removal{}).Files(ctx, store, tenant)
	for i := 0; err == nil && i < len(all); i++ {
		_, err = removeRows(ctx, store, &all[i], func(customerID, importID string, index uint64) bool {
			return index < max(of(erasure.Customer, customerID).Index, of(erasure.Import, importID).Index)
		}, func(customerID string, at decision.Time) bool { return at < of(erasure.Customer, customerID).At })
	}
	return err
}

// mayConcern looks at the file's filters.
func (r *Removal) mayConcern(ctx context.Context, store objectstore.Store, f *File) (may bool, err error) {
	file, closeFile, err := open(ctx, store, f, false)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, closeFile()) }()
	for name, ids := range map[string]map[string]Before{"customerId": r.Customers, "importId": r.Imports} {
		column, ok := file.Schema().Lookup(name)
		if !ok || len(ids) == 0 {
			continue
		}
		for i, group := range file.RowGroups() {
			filter := group.ColumnChunks()[column.ColumnIndex].BloomFilter()
			if about := &file.Metadata().RowGroups[i].Columns[column.ColumnIndex].MetaData; about.Statistics.NullCount == about.NumValues {
				continue
			}
			if filter == nil {
				return true, nil
			}
			for id := range ids {
				if has, err := filter.Check(parquet.ValueOf(id)); err != nil || has {
					return has, err
				}
			}
		}
	}
	return false, nil
}

// rewrite replaces a file by one without some rows; one without any rows goes.
func rewrite[T sized](ctx context.Context, store objectstore.Store, f *File, gone func(*T) bool, filters ...string) (removed int, err error) {
	var out output[T]
	out.to = newWriter[T](&out.Buffer, filters...)
	left := 0
	if err := read(ctx, store, f, func(rows []T) error {
		for i := range rows {
			if gone(&rows[i]) {
				removed++
				continue
			}
			left++
			if err := out.add(rows[i]); err != nil {
				return err
			}
		}
		return out.flush()
	}); err != nil || removed == 0 {
		return 0, err
	}
	if left == 0 {
		return removed, store.Delete(ctx, f.Name)
	}
	if err := out.close(); err != nil {
		return 0, err
	}
	return removed, put(ctx, store, f.Name, out.Bytes())
}

// RemoveTenant deletes all files of a tenant.
func RemoveTenant(ctx context.Context, store objectstore.Store, tenant string) error {
	all, err := (&Removal{}).Files(ctx, store, tenant)
	for i := range all {
		err = errors.Join(err, store.Delete(ctx, all[i].Name))
	}
	return err
}

// Expire deletes a tenant's files of the days before one.
func Expire(ctx context.Context, store objectstore.Store, tenant string, before decision.Date) error {
	all, err := (&Removal{}).Files(ctx, store, tenant)
	for i := range all {
		if all[i].Day < before {
			err = errors.Join(err, store.Delete(ctx, all[i].Name))
		}
	}
	return err
}

// Loss returns the share of a tenant's table that Expire would delete, by the size of the files.
// Of the two tables it takes the one that loses more.
func Loss(ctx context.Context, store objectstore.Store, tenant string, before decision.Date) (most float64, err error) {
	for _, table := range [...]string{interactions, decisions} {
		all, err := files(ctx, store, table, tenant)
		if err != nil {
			return 0, err
		}
		var old, size int64
		for i := range all {
			if size += all[i].Size; all[i].Day < before {
				old += all[i].Size
			}
		}
		most = max(most, float64(old)/float64(max(size, 1)))
	}
	return most, nil
}
