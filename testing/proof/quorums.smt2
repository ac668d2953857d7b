; Q1, N18: what epoch.model assumes of quorums holds for every number n of members, in both modes.
; Each question asks for a counterexample, and must be answered with `unsat`.
(declare-const n Int)

; Two groups of q members share at least 2q - n. That is more than the f who lie.
(push)
(define-const f Int (div (- n 1) 3))
(define-const q Int (div (+ (* 2 n) 2) 3))
(assert (and (>= n 4) (<= (- (* 2 q) n) f)))
(check-sat)
(pop)

; Federated members do not lie, so it is enough that two majorities meet. The groups that certify
; in one view all hold its leader.
(push)
(define-const q Int (+ (div n 2) 1))
(assert (and (>= n 1) (<= (- (* 2 q) n) 0)))
(check-sat)
(pop)

; H4: a quorum has more members than the f who lie and the f who may leave.
(push)
(define-const f Int (div (- n 1) 3))
(define-const q Int (div (+ (* 2 n) 2) 3))
(assert (and (>= n 4) (<= q (* 2 f))))
(check-sat)
(pop)
