package demo

import "github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"

// mark follows the name of each company.
const mark = " (demo)"

// company is a vendor or a customer. Addresses and numbers are made up, and so are all companies but the first of each kind.
type company struct {
	id, name, street, postalCode, city, vatID string
}

const (
	firstVendor   = string(platform.DemoVendor)
	firstCustomer = string(platform.DemoTenant)
)

var vendors = [3]company{
	{firstVendor, "Vector Informatik GmbH", "Musterstraße 24", "70499", "Stuttgart", "DE987654321"},
	{"quillon", "Quillon Simulation GmbH", "Beispielweg 7", "52062", "Aachen", "DE111111117"},
	{"larkmoor", "Larkmoor Design Tools GmbH", "Musterring 15", "01067", "Dresden", "DE222222220"},
}

var customers = [3]company{
	{firstCustomer, "Mercedes-Benz AG", "Beispielallee 120", "70372", "Stuttgart", "DE123456789"},
	{"tannwerk", "Tannwerk Antriebe GmbH", "Mustergasse 3", "90402", "Nürnberg", "DE333333339"},
	{"ostwind", "Ostwind Rail Systems AG", "Beispielufer 48", "20457", "Hamburg", "DE444444442"},
}

// prospect has bought a license, and has not signed up yet.
var prospect = company{id: "hallberg", name: "Hallberg Landtechnik GmbH"}

var operator = company{"operator", "License Cloud Operations GmbH", "Musterplatz 1", "60311", "Frankfurt am Main", "DE555555550"}

// party returns the company as invoices have it.
func (c company) party() object {
	return object{
		"name": c.name + mark, "street": c.street, "postal_code": c.postalCode, "city": c.city, "country": "DE", "vat_id": c.vatID,
		"contact": "Accounting", "email": "accounting@" + c.id + ".example", "phone": "+49 30 0000000",
	}
}

type product struct {
	vendor, id, name, version string
	// tokens says that the product is a pool of tokens, on which jobs draw.
	tokens bool
}

var (
	davinci  = product{vendor: firstVendor, id: string(platform.DemoProduct), name: "DaVinci Configurator SE", version: "8.2.0"}
	analyzer = product{vendor: firstVendor, id: "bus-analyzer", name: "Bus Analyzer", version: "4.1.0"}
	tokens   = product{vendor: "quillon", id: "quillon-tokens", name: "Simulation Tokens", version: "12.0.0", tokens: true}
	harness  = product{vendor: "larkmoor", id: "harness-designer", name: "Harness Designer", version: "6.3.0"}
)

// A job takes a solver and jobCores cores. The ids differ from those of the guides, which add products to the same customer.
const (
	solver      = "quillon-solver"
	solverCore  = "quillon-core"
	solverUnits = 12
	jobCores    = 8
)

// sale is a license, and how its customer uses it.
type sale struct {
	customer, department string
	product              product
	commit, overage      int
	fee, price           float64 // EUR a month, and for an overage use
	// endsIn is after how many days from the present the contract's first year ends. Then it renews.
	endsIn int
	// peak is how many people want it in the busiest hour of a busy day, and live how many while the demo runs.
	peak, live int
	// maxCost is the customer's cap on a month's overage, in EUR; 0: none.
	maxCost float64
}

var sales = [...]sale{
	// The plain demo has generated this license. Its seats stay free for whoever tries the demo.
	{customer: firstCustomer, department: "ECU software", product: davinci, commit: 5, peak: 6},
	{customer: firstCustomer, department: "Vehicle networks", product: analyzer, commit: 8, fee: 3200, endsIn: 20, peak: 10, live: 10},
	{customer: firstCustomer, department: "Crash simulation", product: tokens, commit: 100, overage: 60, fee: 9000, price: 4, endsIn: 200, peak: 6, live: 4, maxCost: 8000},
	{customer: firstCustomer, department: "Electrics", product: harness, commit: 14, overage: 6, fee: 4200, price: 40, endsIn: -30, peak: 9, live: 6, maxCost: 1000},
	{customer: customers[1].id, department: "Motor control", product: davinci, commit: 4, overage: 6, fee: 4000, price: 120, endsIn: -45, peak: 6, live: 3},
	{customer: customers[1].id, department: "Acoustics", product: tokens, commit: 60, overage: 40, fee: 5400, price: 4, endsIn: 40, peak: 4, live: 2},
	{customer: customers[2].id, department: "Signaling", product: analyzer, commit: 6, overage: 4, fee: 2400, price: 60, endsIn: 150, peak: 8, live: 5},
	{customer: customers[2].id, department: "Rolling stock", product: harness, commit: 5, overage: 5, fee: 1500, price: 40, endsIn: 55, peak: 6, live: 3},
}

// awaited is the prospect's license. Its contract begins today.
var awaited = sale{customer: prospect.id, product: analyzer, commit: 4, overage: 2, fee: 1600, price: 60, endsIn: 364}

// short is the sale whose people wait for seats.
var short = &sales[1]

func (s *sale) name() string { return s.customer + "-" + s.product.id }

var (
	people = []string{
		"anna", "ben", "carla", "david", "elif", "felix", "greta", "hugo", "ines", "jonas", "kira", "leon",
		"mara", "nils", "olga", "paul", "rosa", "sami", "tara", "uwe", "vera", "wim", "yara", "zeno",
	}
	projects = []string{"Aurora", "Basalt", "Cirrus"}
)

func address(person, company string) string { return person + "@" + company + ".example" }
