package ringdaemon

import (
	"fmt"
	"sort"
	"strconv"
	"strings"
)

// Range is a part of the circle. Both ends belong to it.
type Range struct{ First, Last uint32 }

// Ranges is a set of keys, named by their [Ring.Token]. The ranges are ascending and don't touch each other. None passes the end of the circle.
type Ranges []Range

// Contains says whether the [Ring.Token] of a key is in one of the ranges.
func (r Ranges) Contains(token uint32) bool {
	at := sort.Search(len(r), func(i int) bool { return r[i].Last >= token })
	return at < len(r) && r[at].First <= token
}

// Empty says whether there are no keys.
func (r Ranges) Empty() bool { return len(r) == 0 }

// String is for sending to other processes, as in "0-99,200-4294967295". The clients of all languages read it.
func (r Ranges) String() string {
	parts := make([]string, len(r))
	for i, one := range r {
		parts[i] = fmt.Sprint(one.First, "-", one.Last)
	}
	return strings.Join(parts, ",")
}

// ParseRanges reads what [Ranges.String] has written.
func ParseRanges(text string) (Ranges, error) {
	if text = strings.TrimSpace(text); text == "" {
		return nil, nil
	}
	var ranges Ranges
	for _, part := range strings.Split(text, ",") {
		from, to, _ := strings.Cut(part, "-")
		first, badFirst := strconv.ParseUint(from, 10, 32)
		last, badLast := strconv.ParseUint(to, 10, 32)
		if badFirst != nil || badLast != nil || last < first || len(ranges) > 0 && uint32(first) <= ranges[len(ranges)-1].Last {
			return nil, fmt.Errorf("ringdaemon: ranges must be ascending and look like 0-99,200-4294967295, but one is %.40q", part)
		}
		ranges = ranges.add(uint32(first), uint32(last))
	}
	return ranges, nil
}

// add appends a range that lies above all others.
func (r Ranges) add(first, last uint32) Ranges {
	if len(r) > 0 && r[len(r)-1].Last+1 == first {
		r[len(r)-1].Last = last
		return r
	}
	return append(r, Range{first, last})
}

// minus returns the keys that aren't in cuts.
func (r Ranges) minus(cuts Ranges) Ranges {
	var left Ranges
	for _, one := range r {
		for len(cuts) > 0 && cuts[0].Last < one.First {
			cuts = cuts[1:]
		}
		from := int64(one.First) // can pass the end of the circle
		for _, cut := range cuts {
			if cut.First > one.Last {
				break
			}
			if int64(cut.First) > from {
				left = left.add(uint32(from), cut.First-1)
			}
			from = int64(cut.Last) + 1
		}
		if from <= int64(one.Last) {
			left = left.add(uint32(from), one.Last)
		}
	}
	return left
}
