package ringdaemon

import (
	"cmp"
	"slices"
	"sort"
)

// point is a token on the circle.
type point struct {
	token uint32
	owner int32 // index in Instances
}

// successor is the index of the first point above a token, or the number of points if there is none.
func (r *Ring) successor(token uint32) int {
	return sort.Search(len(r.points), func(i int) bool { return r.points[i].token > token })
}

// placeTokens makes the points from those of the view before. It sorts only the tokens that are new, and merges them with the others.
func (r *Ring) placeTokens(before *Ring) {
	var added []point
	count, unchanged := 0, len(r.Instances) == len(before.Instances)
	renumbered := make([]int32, len(before.Instances)) // the index in this view; -1 if the instance's points are dropped
	for i := range renumbered {
		renumbered[i] = -1
	}
	was := 0 // both lists are sorted by ID
	for owner, one := range r.Instances {
		count += len(one.Tokens)
		for was < len(before.Instances) && before.Instances[was].ID < one.ID {
			was++
		}
		if was < len(before.Instances) && before.Instances[was].ID == one.ID && sameTokens(before.Instances[was].Tokens, one.Tokens) {
			renumbered[was] = int32(owner)
			continue
		}
		unchanged = false
		for _, token := range one.Tokens {
			added = append(added, point{token, int32(owner)})
		}
	}
	if unchanged {
		r.points = before.points
		return
	}
	slices.SortFunc(added, func(a, b point) int { return cmp.Compare(a.token, b.token) })
	points := make([]point, 0, count)
	for _, old := range before.points {
		for len(added) > 0 && added[0].token < old.token {
			points, added = append(points, added[0]), added[1:]
		}
		if owner := renumbered[old.owner]; owner >= 0 {
			points = append(points, point{old.token, owner})
		}
	}
	r.points = append(points, added...)
}

// sameTokens is quick for an instance that didn't change, because views share its tokens.
func sameTokens(a, b []uint32) bool {
	shared := len(a) > 0 && len(a) == len(b) && &a[0] == &b[0]
	return shared || slices.Equal(a, b)
}
