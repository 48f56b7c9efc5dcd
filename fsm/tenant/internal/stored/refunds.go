package stored

// During returns the number of shared seats if the interval overlaps the given one, and 0 otherwise.
func (c *SharedInterval) During(from, until int64) int64 {
	if until <= c.From.AtMillis || c.To != (Reading{}) && from >= c.To.AtMillis {
		return 0
	}
	return c.Seats
}

// Take records that seats are occupied until the given time.
func (b *Backlog) Take(seats, until int64) {
	if n := len(b.Taken); n > 0 && b.Taken[n-1].UntilMillis == until {
		b.Taken[n-1].Seats += seats
	} else if until > b.FromMillis {
		b.Taken = append(b.Taken, TakenSeats{seats, until})
	}
}

// PlainRestart returns a restart whose meter readings hold only times.
func PlainRestart(seats, from, to int64) Restart {
	return Restart{Seats: seats, IssuedMillis: from, From: Reading{AtMillis: from}, To: Reading{AtMillis: to}}
}
