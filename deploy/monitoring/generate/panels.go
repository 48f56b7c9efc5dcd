package main

import (
	"fmt"
	"strings"
)

// panel is a panel's JSON model. Its methods change and return it.
type panel object

// query is an expression, and the name of its series or column.
type query struct{ name, expr string }

func refID(i int) string { return string(rune('A' + i)) }

func newPanel(kind, title, description, unit string, queries ...query) panel {
	var targets []object
	for i, q := range queries {
		t := object{"refId": refID(i), "datasource": datasource, "expr": q.expr, "instant": kind != "timeseries", "range": kind == "timeseries"}
		if kind == "table" {
			t["format"] = "table"
		} else {
			t["legendFormat"] = q.name
		}
		targets = append(targets, t)
	}
	return panel{
		"type": kind, "title": title, "description": description, "datasource": datasource, "targets": targets,
		"fieldConfig": object{"defaults": object{"unit": unit}, "overrides": []object{}},
	}
}

// set sets a property of all fields.
func (p panel) set(property string, value any) panel {
	p["fieldConfig"].(object)["defaults"].(object)[property] = value
	return p
}

// override sets properties of one field; they are given as id, value, id, value.
func (p panel) override(field string, pairs ...any) panel {
	var properties []object
	for i := 0; i < len(pairs); i += 2 {
		properties = append(properties, object{"id": pairs[i], "value": pairs[i+1]})
	}
	config := p["fieldConfig"].(object)
	config["overrides"] = append(config["overrides"].([]object), object{"matcher": object{"id": "byName", "options": field}, "properties": properties})
	return p
}

// step is a color from a value on.
type step struct {
	from  float64
	color string
}

func thresholds(base string, steps ...step) object {
	list := []object{{"value": nil, "color": base}}
	for _, s := range steps {
		list = append(list, object{"value": s.from, "color": s.color})
	}
	return object{"mode": "absolute", "steps": list}
}

func (p panel) colors(base string, steps ...step) panel {
	return p.set("color", object{"mode": "thresholds"}).set("thresholds", thresholds(base, steps...))
}

var (
	lastValue = object{"calcs": []string{"lastNotNull"}, "values": false}
	legend    = object{"showLegend": true, "displayMode": "list", "placement": "bottom", "calcs": []string{}}
)

// stat is a number, as it is now.
func stat(title, description, unit, expr string) panel {
	p := newPanel("stat", title, description, unit, query{title, expr})
	p["options"] = object{
		"graphMode": "none", "colorMode": "value", "justifyMode": "center", "textMode": "value", "orientation": "auto",
		"wideLayout": true, "showPercentChange": false, "percentChangeColorMode": "standard", "reduceOptions": lastValue,
	}
	return p.colors("text")
}

// money is a stat with an amount for each currency.
func money(title, description, expr string) panel {
	p := stat(title, description, "locale", expr)
	p["targets"].([]object)[0]["legendFormat"] = "{{currency}}"
	p["options"].(object)["textMode"] = "value_and_name"
	return p
}

// graph is lines over time.
func graph(title, description, unit string, queries ...query) panel {
	p := newPanel("timeseries", title, description, unit, queries...)
	p["options"] = object{"legend": legend, "tooltip": object{"mode": "multi", "sort": "desc"}}
	return p.set("color", object{"mode": "palette-classic"}).
		set("custom", object{"drawStyle": "line", "lineWidth": 1, "fillOpacity": 8, "showPoints": "never", "axisSoftMin": 0})
}

func (p panel) stacked() panel {
	custom := p["fieldConfig"].(object)["defaults"].(object)["custom"].(object)
	custom["stacking"], custom["fillOpacity"] = object{"mode": "normal", "group": "A"}, 35
	return p
}

func fixed(color string) object { return object{"mode": "fixed", "fixedColor": color} }

// limit draws a series as a dashed line, outside the stack.
func (p panel) limit(series, color string) panel {
	return p.override(series, "color", fixed(color), "custom.fillOpacity", 0, "custom.stacking", object{"mode": "none", "group": "A"},
		"custom.lineStyle", object{"fill": "dash", "dash": []int{10, 10}})
}

// bars is a bar for each series, as it is now.
func bars(title, description, unit string, q query) panel {
	p := newPanel("bargauge", title, description, unit, q)
	p["options"] = object{
		"displayMode": "basic", "orientation": "horizontal", "valueMode": "text", "namePlacement": "left", "showUnfilled": true,
		"sizing": "manual", "minVizWidth": 8, "minVizHeight": 16, "maxVizHeight": 28, "reduceOptions": lastValue,
		"legend": object{"showLegend": false, "displayMode": "list", "placement": "bottom", "calcs": []string{}},
	}
	// Grafana hides the name of a bar that is alone, unless it has a display name.
	return p.set("displayName", "${__field.name}").set("min", 0).colors("blue")
}

// table has a column for each query. Labels are given as "label=Title", and lead unless they are
// listed after "|".
func table(title, description, labels, sortBy string, descending bool, columns ...query) panel {
	names, order := object{}, object{}
	add := func(field, name string) { names[field], order[field] = name, len(order) }
	addLabels := func(list string) {
		for l := range strings.FieldsSeq(list) {
			label, name, _ := strings.Cut(l, "=")
			add(label, name)
		}
	}
	before, after, _ := strings.Cut(labels, "|")
	addLabels(before)
	for i, c := range columns {
		add("Value #"+refID(i), c.name)
	}
	addLabels(after)
	p := newPanel("table", title, description, "locale", columns...)
	p["options"] = object{"frameIndex": 0, "showHeader": true, "cellHeight": "sm", "sortBy": []object{{"displayName": sortBy, "desc": descending}}}
	p["transformations"] = []object{
		{"id": "merge", "options": object{}},
		{"id": "organize", "options": object{"excludeByName": object{"Time": true}, "indexByName": order, "renameByName": names}},
	}
	return p
}

// warn colors the text of a table's column.
func (p panel) warn(column, base string, steps ...step) panel {
	return p.override(column, "color", object{"mode": "thresholds"}, "thresholds", thresholds(base, steps...), "custom.cellOptions", object{"type": "color-text"})
}

// topRates is the rates per minute of the ten values of a label that had most in the time range.
// A plain topk would choose anew for each point of a graph.
func topRates(label, counter string) string {
	return fmt.Sprintf("60 * sum by (%[1]s) (rate(%[2]s[$__rate_interval])) and topk(10, sum by (%[1]s) (rate(%[2]s[$__range] @ end())))", label, counter)
}

// topGauges is the same for a gauge.
func topGauges(labels, gauge string) string {
	return fmt.Sprintf("sum by (%[1]s) (%[2]s) and topk(10, sum by (%[1]s) (max_over_time(%[2]s[$__range] @ end())))", labels, gauge)
}
