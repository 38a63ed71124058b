a: &a [x,x]
b: &b [*a,*a]
c: &c [*b,*b]
d: [*c,*c]
