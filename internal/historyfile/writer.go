// Package historyfile writes recorded outcomes to files for other tools.
package historyfile

import (
	"encoding/json"
	"io"

	"github.com/parquet-go/parquet-go"

	"github.com/praetor-engine/praetor/api"
)

// Writer writes outcomes; Close completes the file.
type Writer interface {
	Write([]api.Interaction) error
	Close() error
}

// NewWriter returns a writer of a Parquet file, or of one with a JSON object on each line.
func NewWriter(w io.Writer, asParquet bool) Writer {
	if !asParquet {
		return lineWriter{json.NewEncoder(w)}
	}
	return parquetWriter{parquet.NewGenericWriter[Row](w, parquet.Compression(&parquet.Zstd), parquet.MaxRowsPerRowGroup(100_000))}
}

type lineWriter struct{ *json.Encoder }

func (w lineWriter) Write(page []api.Interaction) error {
	for i := range page {
		if err := w.Encode(&page[i]); err != nil {
			return err
		}
	}
	return nil
}

func (lineWriter) Close() error { return nil }

// Row is an outcome in a Parquet file. Attributes are JSON, as their names are
// the clients'.
type Row struct {
	InteractionID   string   `parquet:"interactionId"`
	Timestamp       int64    `parquet:"timestamp,timestamp(millisecond)"`
	CustomerID      string   `parquet:"customerId,optional"`
	OfferID         string   `parquet:"offerId,optional,dict"`
	CategoryID      string   `parquet:"categoryId,optional,dict"`
	ChannelID       string   `parquet:"channelId,optional,dict"`
	PlacementID     string   `parquet:"placementId,optional,dict"`
	Direction       string   `parquet:"direction,optional,dict"`
	ModelID         string   `parquet:"modelId,optional,dict"`
	DecisionID      string   `parquet:"decisionId,optional"`
	ImportID        string   `parquet:"importId,optional,dict"`
	Outcome         string   `parquet:"outcome,dict"`
	Classification  string   `parquet:"classification,dict"`
	ConversionValue *float64 `parquet:"conversionValue,optional"`
	Attributes      string   `parquet:"attributes"`
	Context         string   `parquet:"context"`
	OfferAttributes string   `parquet:"offerAttributes"`
	Joined          bool     `parquet:"joined"`
	Family          string   `parquet:"family,optional,dict"`
}

type parquetWriter struct{ out *parquet.GenericWriter[Row] }

func (w parquetWriter) Write(page []api.Interaction) error {
	rows := make([]Row, len(page))
	for i := range page {
		o := &page[i]
		rows[i] = Row{
			InteractionID: o.InteractionID, Timestamp: int64(o.Timestamp), CustomerID: o.CustomerID, OfferID: o.OfferID, CategoryID: o.CategoryID,
			ChannelID: o.ChannelID, PlacementID: o.PlacementID, Direction: o.Direction, ModelID: o.ModelID, DecisionID: o.DecisionID, ImportID: o.ImportID,
			Outcome: o.Outcome, Classification: o.Classification, ConversionValue: o.ConversionValue,
			Attributes: string(o.Attributes), Context: string(o.Context), OfferAttributes: string(o.OfferAttributes), Joined: o.Joined, Family: o.Family,
		}
	}
	_, err := w.out.Write(rows)
	return err
}

func (w parquetWriter) Close() error { return w.out.Close() }
