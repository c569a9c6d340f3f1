package files

import (
	"math/big"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/praetor-engine/praetor/internal/warehouse"
)

func TestWholeDecimalsHaveAllDigits(t *testing.T) {
	for _, id := range []string{"7", "9007199254740993", "123456789012345678901234567"} {
		n, _ := new(big.Int).SetString(id, 10)
		var c warehouse.Cell
		ok := decimal(parquet.ByteArrayType, 0)(parquet.ByteArrayValue(n.FillBytes(make([]byte, 16))), &c, new([]byte))
		if got := strings.Trim(c.String(), `"`); !ok || got != id {
			t.Errorf("got %s, %t; want %s", got, ok, id)
		}
	}
}

func TestAColumnWithoutAnyValueIsRead(t *testing.T) {
	if conversionOf(parquet.NullType) == nil {
		t.Error("the type that pandas gives it is refused")
	}
}
