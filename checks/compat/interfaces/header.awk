# Prints the numbers of a preprocessed header, and each field of its structs with its place: structs grow at the end.

$1 == "#define" && $2 ~ /^TOM_/ && $2 !~ /^TOM_(MAJOR|MINOR|PATCH)$|._MEMORY$/ { print $2, $3 }

$1 ~ /^TOM_/ && $2 == "=" { print $1, $3 + 0 }

/^}/ { name = "" }

name != "" && NF > 0 && $1 != "#define" {
    $1 = $1
    print name, ++place, $0
}

/^typedef struct tom_[a-z_]+ \{/ {
    name = $3
    place = 0
}
