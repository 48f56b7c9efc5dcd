package stored

// During returns the seats that were shared at some time between two.
func (c *SharedInterval) During(from, until int64) int64 {
	if until <= c.From.AtMillis || c.To != (Reading{}) && from >= c.To.AtMillis {
		return 0
	}
	return c.Seats
}

// Take notes that somebody has seats until a time.
func (b *Backlog) Take(seats, until int64) {
	if n := len(b.Taken); n > 0 && b.Taken[n-1].UntilMillis == until {
		b.Taken[n-1].Seats += seats
	} else if until > b.FromMillis {
		b.Taken = append(b.Taken, TakenSeats{seats, until})
	}
}

// PlainRestart is a restart without readings of a meter.
func PlainRestart(seats, from, to int64) Restart {
	return Restart{Seats: seats, IssuedMillis: from, From: Reading{AtMillis: from}, To: Reading{AtMillis: to}}
}
