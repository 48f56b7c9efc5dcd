package tenant_test

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// weighedSeed is the least seed whose log has weights, attributes and jobs. So has every twelfth.
const weighedSeed = 7

// weighedProducts has two with licenses, which may have weights as well, and two that only have weights.
var weighedProducts = []core.ProductID{"cad", "cam", "fem", "mesh"}

// weigh gives a license weights and attributes, and seats for them.
func (g *generator) weigh(l *license.License) {
	var weights []license.Weight
	for _, product := range weighedProducts {
		if g.chance(70) {
			weights = append(weights, license.Weight{ProductID: product, Units: oneOf[int64](g, 1, 1, 2, 3), Versions: oneOf(g, "", "", "", "<2")})
		}
	}
	more := int64(g.pick(8))
	l.Seats.Weights, l.Seats.Attributes = license.WeightsOf(weights), oneOf(g, "", `{"edition":"pro"}`, `{"edition":"lite"}`)
	l.CommitQty, l.Total, l.AddOn = l.CommitQty+more, l.Total+more, l.ID > "lic-2" && g.chance(50)
}

// product returns one that a license of the world may serve.
func (g *generator) product(plain ...core.ProductID) core.ProductID {
	if g.weighs {
		return oneOf(g, weighedProducts...)
	}
	return oneOf(g, plain...)
}

// makeJob gives a checkout a version and, unless it borrows, at times further products.
func (g *generator) makeJob(c *license.Checkout, o *license.CheckoutOptions) {
	c.AppVersion = oneOf(g, "", "1.0", "1.1", "2.0")
	for _, product := range weighedProducts {
		if product != c.ProductID && o.BorrowMillis == 0 && g.chance(25) {
			item := license.Item{ProductID: product, Count: int64(1 + g.pick(2)), Version: oneOf(g, "", "1.0")}
			o.With = slices.Insert(o.With, g.pick(len(o.With)+1), item)
		}
	}
	if c.ProductID == "fem" && g.chance(20) {
		c.ProductID = "FEM"
	}
}
