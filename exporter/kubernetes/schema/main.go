// Prints the fields of all kinds of one release of k8s.io/api. The script `generate` adds a file
// that imports the API groups, and describes the output.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"path"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
)

// The decoder has code for each type whose JSON is not an object of its fields.
var specialTypes = map[string]string{
	"meta/v1.Time":             "time",
	"meta/v1.MicroTime":        "microtime",
	"meta/v1.FieldsV1":         "json",
	"pkg/runtime.RawExtension": "json",
	"api/resource.Quantity":    "quantity",
	"util/intstr.IntOrString":  "intorstring",
}

var (
	groups  []func(*runtime.Scheme) error
	printed = map[reflect.Type]bool{}
)

func nameOf(t reflect.Type) string {
	folder, last := path.Split(t.PkgPath())
	return path.Base(folder) + "/" + last + "." + t.Name()
}

// A named list of strings is a message of its own if it has the methods of a message.
func isWrappedList(t reflect.Type) bool {
	_, isMessage := reflect.PointerTo(t).MethodByName("Unmarshal")
	return t.Kind() == reflect.Slice && isMessage
}

func typeOf(t reflect.Type) string {
	if special, found := specialTypes[nameOf(t)]; found {
		return special
	}
	switch {
	case reflect.PointerTo(t).Implements(reflect.TypeOf((*json.Marshaler)(nil)).Elem()):
		log.Fatalf("%s has its own JSON; add it to specialTypes and to the decoder", t)
	case t.Kind() == reflect.Pointer:
		return typeOf(t.Elem())
	case isWrappedList(t):
		return "strings"
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return "bytes"
	case t.Kind() == reflect.Struct:
		printMessage(t)
		return nameOf(t)
	case t.Kind() == reflect.Int32 || t.Kind() == reflect.Int64:
		return "int"
	case t.Kind() != reflect.String && t.Kind() != reflect.Bool:
		log.Fatalf("the decoder does not know the type %s", t)
	}
	return t.Kind().String()
}

func shapeOf(t reflect.Type) (string, reflect.Type) {
	switch {
	case t.Kind() == reflect.Pointer:
		return "pointer", t.Elem()
	case t.Kind() == reflect.Map:
		return "map", t.Elem()
	case t.Kind() == reflect.Slice && t.Elem().Kind() != reflect.Uint8 && !isWrappedList(t):
		return "list", t.Elem()
	}
	return "value", t
}

func printMessage(t reflect.Type) {
	if printed[t] {
		return
	}
	printed[t] = true
	for i := 0; i < t.NumField(); i++ {
		field := t.Field(i)
		wire := strings.Split(field.Tag.Get("protobuf"), ",")
		options := strings.Split(field.Tag.Get("json"), ",")
		if len(wire) < 2 {
			continue // TypeMeta is stored outside of the message
		}
		name, omit := options[0], "keep"
		if name == "" && field.Anonymous {
			name = "-"
		} else if name == "" {
			name = field.Name
		}
		for _, option := range []string{"omitempty", "omitzero"} {
			if slices.Contains(options[1:], option) {
				omit = option
			}
		}
		shape, element := shapeOf(field.Type)
		fmt.Println(nameOf(t), wire[1], name, shape, omit, typeOf(element))
	}
}

func main() {
	scheme := runtime.NewScheme()
	for _, add := range groups {
		if err := add(scheme); err != nil {
			log.Fatal(err)
		}
	}
	for kind, t := range scheme.AllKnownTypes() {
		if meta, found := t.FieldByName("ObjectMeta"); found && meta.Anonymous {
			fmt.Println("kinds", kind.GroupVersion().String()+"/"+kind.Kind, typeOf(t))
		}
	}
}
