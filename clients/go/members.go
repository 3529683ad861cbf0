package lts

import (
	"encoding"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"
)

var (
	customReaders = []reflect.Type{
		reflect.TypeFor[json.Unmarshaler](), reflect.TypeFor[jsonv2.UnmarshalerFrom](), reflect.TypeFor[encoding.TextUnmarshaler](),
	}
	customWriters = []reflect.Type{
		reflect.TypeFor[json.Marshaler](), reflect.TypeFor[jsonv2.MarshalerTo](), reflect.TypeFor[encoding.TextMarshaler](),
	}
	// shapes has the *shape of each reflect.Type.
	shapes sync.Map
	// lossyTypes has the answer of mayLoseFields for each reflect.Type.
	lossyTypes sync.Map
)

// shape is what encoding/json does with a type.
type shape struct {
	hasCustomReader, hasCustomWriter bool
	// members has the fields of a struct, with those of embedded structs last.
	members []member
	// takesAnyName is true for a struct that embeds a map for its unknown members.
	takesAnyName bool
	// unexported has the fields that are left out without a tag that says so.
	unexported []member
}

type member struct {
	name                  string
	index                 []int
	typ                   reflect.Type
	isOptional, needsCase bool
}

func shapeOf(typ reflect.Type) *shape {
	if known, ok := shapes.Load(typ); ok {
		return known.(*shape)
	}
	implements := reflect.PointerTo(typ).Implements
	s := &shape{hasCustomReader: slices.ContainsFunc(customReaders, implements), hasCustomWriter: slices.ContainsFunc(customWriters, implements)}
	if typ.Kind() == reflect.Struct {
		// A custom writer may leave out any member.
		s.addFields(member{typ: typ, isOptional: s.hasCustomWriter}, nil)
		slices.SortStableFunc(s.members, func(a, b member) int { return len(a.index) - len(b.index) })
		named := map[string]bool{}
		s.members = slices.DeleteFunc(s.members, func(m member) (isShadowed bool) {
			isShadowed, named[m.name] = named[m.name], true
			return isShadowed
		})
	}
	shapes.Store(typ, s)
	return s
}

func (s *shape) addFields(owner member, enclosing []reflect.Type) {
	if slices.Contains(enclosing, owner.typ) {
		return
	}
	// The unexported fields of a protobuf message are caches.
	isMessage := reflect.PointerTo(owner.typ).Implements(reflect.TypeFor[proto.Message]())
	for field := range owner.typ.Fields() {
		tag := field.Tag.Get("json")
		name, rest, _ := strings.Cut(tag, ",")
		options := strings.Split(rest, ",")
		has := func(option string) bool { return slices.Contains(options, option) }
		m := member{
			name: field.Name, index: slices.Concat(owner.index, field.Index), typ: pointee(field.Type), needsCase: has("case:strict"),
			isOptional: owner.isOptional || field.Type.Kind() == reflect.Pointer || has("omitempty") || has("omitzero"),
		}
		isStruct := m.typ.Kind() == reflect.Struct
		switch {
		case tag == "-":
		case isStruct && (field.Anonymous && name == "" || has("embed")):
			s.addFields(m, append(enclosing, owner.typ))
		case !field.IsExported() && !(field.Anonymous && isStruct):
			if !isMessage {
				s.unexported = append(s.unexported, m)
			}
		case has("embed"):
			s.takesAnyName = true
		default:
			if name != "" {
				m.name = name
			}
			s.members = append(s.members, m)
		}
	}
}

// indexOf returns the position of the member that reads this name, or -1.
func (s *shape) indexOf(name string) int {
	if at := slices.IndexFunc(s.members, func(m member) bool { return m.name == name }); at >= 0 {
		return at
	}
	return slices.IndexFunc(s.members, func(m member) bool { return !m.needsCase && strings.EqualFold(m.name, name) })
}

func pointee(typ reflect.Type) reflect.Type {
	for typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	return typ
}

func isContainer(typ reflect.Type) bool {
	return typ.Kind() == reflect.Slice || typ.Kind() == reflect.Array || typ.Kind() == reflect.Map
}

// mismatch has the paths of the members that a type does not know, and of the required ones that a payload lacks.
type mismatch struct{ unknown, lacking map[string]bool }

// mismatchOf compares a type with JSON that was decoded into an any.
func mismatchOf(value any, typ reflect.Type) (unknown, lacking []string) {
	found := mismatch{map[string]bool{}, map[string]bool{}}
	found.compare(value, pointee(typ), "")
	return slices.Sorted(maps.Keys(found.unknown)), slices.Sorted(maps.Keys(found.lacking))
}

func (found mismatch) compare(value any, typ reflect.Type, prefix string) {
	s := shapeOf(typ)
	object, isObject := value.(map[string]any)
	switch {
	case s.hasCustomReader:
	case isContainer(typ):
		items, _ := value.([]any)
		for _, item := range slices.AppendSeq(items, maps.Values(object)) {
			found.compare(item, pointee(typ.Elem()), prefix)
		}
	case isObject && typ.Kind() == reflect.Struct:
		isGiven := make([]bool, len(s.members))
		for name, content := range object {
			if at := s.indexOf(name); at >= 0 {
				isGiven[at] = true
				found.compare(content, s.members[at].typ, prefix+name+".")
			} else if !s.takesAnyName {
				found.unknown[prefix+name] = true
			}
		}
		for at, m := range s.members {
			if !isGiven[at] && !m.isOptional {
				found.lacking[prefix+m.name] = true
			}
		}
	}
}

// readsAllItWrites is false if a MarshalJSON without an UnmarshalJSON may add members.
func readsAllItWrites(typ reflect.Type, seen map[reflect.Type]bool) bool {
	s := shapeOf(typ)
	if seen[typ] || s.hasCustomReader {
		return true
	}
	seen[typ] = true
	if isContainer(typ) {
		return !s.hasCustomWriter && readsAllItWrites(pointee(typ.Elem()), seen)
	}
	mayAdd := func(m member) bool { return !readsAllItWrites(m.typ, seen) }
	return typ.Kind() != reflect.Struct || !s.hasCustomWriter && !slices.ContainsFunc(s.members, mayAdd)
}

// emptiedField returns the name of an unexported field whose value JSON would lose, or "". The value must have a JSON
// form, and so no cycle. What an interface holds has no declared type, and is not searched.
func emptiedField(value reflect.Value) string {
	for value.Kind() == reflect.Pointer {
		value = value.Elem()
	}
	if !value.IsValid() || !mayLoseFields(value.Type()) {
		return ""
	}
	s := shapeOf(value.Type())
	if isContainer(value.Type()) {
		for _, item := range value.Seq2() {
			if name := emptiedField(item); name != "" {
				return name
			}
		}
	}
	// The error of FieldByIndexErr is a nil pointer to an embedded struct.
	for _, m := range s.unexported {
		if field, err := value.FieldByIndexErr(m.index); err == nil && !field.IsZero() {
			return value.Type().String() + "." + m.name
		}
	}
	for _, m := range s.members {
		field, _ := value.FieldByIndexErr(m.index)
		if name := emptiedField(field); name != "" {
			return name
		}
	}
	return ""
}

// mayLoseFields is false for a type that has no unexported field at any depth, so that its values need no search.
func mayLoseFields(typ reflect.Type) bool {
	known, ok := lossyTypes.Load(typ)
	if !ok {
		known = hasUnexported(typ, map[reflect.Type]bool{})
		lossyTypes.Store(typ, known)
	}
	return known.(bool)
}

func hasUnexported(typ reflect.Type, seen map[reflect.Type]bool) bool {
	s := shapeOf(typ)
	if seen[typ] || s.hasCustomWriter {
		return false
	}
	seen[typ] = true
	if isContainer(typ) {
		return hasUnexported(pointee(typ.Elem()), seen)
	}
	return len(s.unexported) > 0 || slices.ContainsFunc(s.members, func(m member) bool { return hasUnexported(m.typ, seen) })
}
