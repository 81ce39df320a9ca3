# Prints what a help text promises, under whatever heading: subcommands, flags, values to choose from, and variables.

/^  [a-z][a-z0-9-]*  +[A-Z]/ { print "subcommand " $1 }

/^ +-[a-zA-Z], --/ { print "flag " substr($1, 1, 2) }

# A flag with "=" takes a value, and one with "=?" may.
match($0, /^  (-[a-zA-Z], |    )?--[a-z0-9-]+( \[?<)?/) {
    flag = substr($0, 1, RLENGTH)
    flag = substr(flag, index(flag, "--"))
    sub(/ \[<$/, "=?", flag)
    sub(/ <$/, "=", flag)
    print "flag " flag
}

/^ +- [a-z]+: / { print "value " substr($2, 1, length($2) - 1) }

match($0, /TOM_[A-Z_]+=/) { print "variable " substr($0, RSTART, RLENGTH) }

# A list of values may be wrapped anywhere.
{ text = text " " $0 }

END {
    gsub(/ +/, " ", text)
    lists = split(text, list, "possible values: ")
    for (i = 2; i <= lists; i++) {
        sub(/\].*/, "", list[i])
        count = split(list[i], values, ", ")
        for (j = 1; j <= count; j++) print "value " values[j]
    }
}
