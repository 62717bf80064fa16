;; Decodes one block of LZ4 or snappy, several times faster than JavaScript. `node tools/gen-blocks.ts` writes block-decoders.wasm.ts from
;; this file.
;;
;; Both functions read the input at [at, end), write the output at [out, limit), and return the position after the output.
;; The result is 0 if the block is invalid or its output does not fit. Copies write up to 15 bytes too many, so the memory
;; needs 16 more bytes after `limit`, and `out` must be at least 16 bytes above `end`.
(module
  (memory (export "memory") 1)

  ;; Copies `length` bytes in steps of 16. The source may be 16 or more bytes before the target.
  (func $copy (param $from i32) (param $to i32) (param $length i32)
    (local $stop i32)
    (local.set $stop (i32.add (local.get $to) (local.get $length)))
    (loop $next
      (v128.store align=1 (local.get $to) (v128.load align=1 (local.get $from)))
      (local.set $from (i32.add (local.get $from) (i32.const 16)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $stop)))))

  ;; Repeats the last `distance` bytes before `out` until `length` bytes are written.
  (func $repeat (param $out i32) (param $distance i32) (param $length i32)
    (local $from i32) (local $stop i32)
    (local.set $from (i32.sub (local.get $out) (local.get $distance)))
    (if (i32.ge_u (local.get $distance) (i32.const 16))
      (then
        (call $copy (local.get $from) (local.get $out) (local.get $length))
        (return)))
    ;; Source and target overlap. Write the first 16 bytes one by one.
    (local.set $stop (i32.add (local.get $out)
      (select (local.get $length) (i32.const 16) (i32.lt_u (local.get $length) (i32.const 16)))))
    (loop $next
      (i32.store8 (local.get $out) (i32.load8_u (local.get $from)))
      (local.set $from (i32.add (local.get $from) (i32.const 1)))
      (local.set $out (i32.add (local.get $out) (i32.const 1)))
      (br_if $next (i32.lt_u (local.get $out) (local.get $stop))))
    (if (i32.gt_u (local.get $length) (i32.const 16))
      (then
        ;; The same bytes also repeat in a multiple of the distance. The smallest one above 15 is at most 30.
        (call $copy
          (i32.sub (local.get $out) (i32.mul (local.get $distance)
            (i32.div_u (i32.add (local.get $distance) (i32.const 15)) (local.get $distance))))
          (local.get $out)
          (i32.sub (local.get $length) (i32.const 16))))))

  (func (export "lz4") (param $at i32) (param $end i32) (param $out i32) (param $limit i32) (result i32)
    (local $floor i32) (local $token i32) (local $length i32) (local $byte i32) (local $distance i32) (local $from i32)
    (local.set $floor (local.get $out))
    (loop $sequence
      (if (i32.ge_u (local.get $at) (local.get $end)) (then (return (i32.const 0))))
      (local.set $token (i32.load8_u (local.get $at)))
      (local.set $at (i32.add (local.get $at) (i32.const 1)))
      (local.set $length (i32.shr_u (local.get $token) (i32.const 4)))
      ;; Nearly all sequences are short. These steps do the same as the ones below, with few branches.
      (if (i32.and (i32.lt_u (local.get $length) (i32.const 15))
          (i32.and (i32.gt_u (i32.sub (local.get $end) (local.get $at)) (i32.const 16))
            (i32.gt_u (i32.sub (local.get $limit) (local.get $out)) (i32.const 32))))
        (then
          (v128.store align=1 (local.get $out) (v128.load align=1 (local.get $at)))
          (local.set $at (i32.add (local.get $at) (local.get $length)))
          (local.set $out (i32.add (local.get $out) (local.get $length)))
          (local.set $distance (i32.load16_u align=1 (local.get $at)))
          (local.set $length (i32.and (local.get $token) (i32.const 15)))
          (if (i32.and (i32.lt_u (local.get $length) (i32.const 15))
              (i32.and (i32.ge_u (local.get $distance) (i32.const 16))
                (i32.le_u (local.get $distance) (i32.sub (local.get $out) (local.get $floor)))))
            (then
              (local.set $from (i32.sub (local.get $out) (local.get $distance)))
              (v128.store align=1 (local.get $out) (v128.load align=1 (local.get $from)))
              (i32.store16 offset=16 align=1 (local.get $out) (i32.load16_u offset=16 align=1 (local.get $from)))
              (local.set $at (i32.add (local.get $at) (i32.const 2)))
              (local.set $out (i32.add (local.get $out) (i32.add (local.get $length) (i32.const 4))))
              (br $sequence)))
          ;; Go back to the literals.
          (local.set $length (i32.shr_u (local.get $token) (i32.const 4)))
          (local.set $at (i32.sub (local.get $at) (local.get $length)))
          (local.set $out (i32.sub (local.get $out) (local.get $length)))))
      (if (i32.eq (local.get $length) (i32.const 15))
        (then
          (loop $more
            (if (i32.ge_u (local.get $at) (local.get $end)) (then (return (i32.const 0))))
            (local.set $byte (i32.load8_u (local.get $at)))
            (local.set $at (i32.add (local.get $at) (i32.const 1)))
            (local.set $length (i32.add (local.get $length) (local.get $byte)))
            (br_if $more (i32.eq (local.get $byte) (i32.const 255))))))
      (if (i32.gt_u (local.get $length) (i32.sub (local.get $end) (local.get $at))) (then (return (i32.const 0))))
      (if (i32.gt_u (local.get $length) (i32.sub (local.get $limit) (local.get $out))) (then (return (i32.const 0))))
      (call $copy (local.get $at) (local.get $out) (local.get $length))
      (local.set $at (i32.add (local.get $at) (local.get $length)))
      (local.set $out (i32.add (local.get $out) (local.get $length)))
      ;; The last sequence has literals only.
      (if (i32.eq (local.get $at) (local.get $end)) (then (return (local.get $out))))
      (if (i32.lt_u (i32.sub (local.get $end) (local.get $at)) (i32.const 2)) (then (return (i32.const 0))))
      (local.set $distance (i32.load16_u align=1 (local.get $at)))
      (local.set $at (i32.add (local.get $at) (i32.const 2)))
      (local.set $length (i32.add (i32.and (local.get $token) (i32.const 15)) (i32.const 4)))
      (if (i32.eq (local.get $length) (i32.const 19))
        (then
          (loop $more
            (if (i32.ge_u (local.get $at) (local.get $end)) (then (return (i32.const 0))))
            (local.set $byte (i32.load8_u (local.get $at)))
            (local.set $at (i32.add (local.get $at) (i32.const 1)))
            (local.set $length (i32.add (local.get $length) (local.get $byte)))
            (br_if $more (i32.eq (local.get $byte) (i32.const 255))))))
      (if (i32.eqz (local.get $distance)) (then (return (i32.const 0))))
      (if (i32.gt_u (local.get $distance) (i32.sub (local.get $out) (local.get $floor))) (then (return (i32.const 0))))
      (if (i32.gt_u (local.get $length) (i32.sub (local.get $limit) (local.get $out))) (then (return (i32.const 0))))
      (call $repeat (local.get $out) (local.get $distance) (local.get $length))
      (local.set $out (i32.add (local.get $out) (local.get $length)))
      (br $sequence))
    (unreachable))

  ;; The input begins after the length of the output.
  (func (export "snappy") (param $at i32) (param $end i32) (param $out i32) (param $limit i32) (result i32)
    (local $floor i32) (local $tag i32) (local $length i32) (local $bytes i32) (local $distance i32)
    (local.set $floor (local.get $out))
    (loop $element
      (if (i32.ge_u (local.get $at) (local.get $end)) (then (return (local.get $out))))
      (local.set $tag (i32.load8_u (local.get $at)))
      (local.set $at (i32.add (local.get $at) (i32.const 1)))
      (if (i32.eqz (i32.and (local.get $tag) (i32.const 3)))
        (then
          (local.set $length (i32.shr_u (local.get $tag) (i32.const 2)))
          (if (i32.ge_u (local.get $length) (i32.const 60))
            (then
              ;; The length follows in one to four bytes.
              (local.set $bytes (i32.sub (local.get $length) (i32.const 59)))
              (if (i32.gt_u (local.get $bytes) (i32.sub (local.get $end) (local.get $at))) (then (return (i32.const 0))))
              (local.set $length (i32.and
                (i32.load align=1 (local.get $at))
                (i32.shr_u (i32.const -1) (i32.sub (i32.const 32) (i32.shl (local.get $bytes) (i32.const 3))))))
              (local.set $at (i32.add (local.get $at) (local.get $bytes)))))
          ;; The stored length is one less than the real one.
          (if (i32.ge_u (local.get $length) (i32.sub (local.get $end) (local.get $at))) (then (return (i32.const 0))))
          (if (i32.ge_u (local.get $length) (i32.sub (local.get $limit) (local.get $out))) (then (return (i32.const 0))))
          (local.set $length (i32.add (local.get $length) (i32.const 1)))
          (call $copy (local.get $at) (local.get $out) (local.get $length))
          (local.set $at (i32.add (local.get $at) (local.get $length)))
          (local.set $out (i32.add (local.get $out) (local.get $length)))
          (br $element)))
      ;; A copy has its distance in 11, 16 or 32 bits.
      (local.set $bytes (i32.and (local.get $tag) (i32.const 3)))
      (if (i32.eq (local.get $bytes) (i32.const 3)) (then (local.set $bytes (i32.const 4))))
      (if (i32.gt_u (local.get $bytes) (i32.sub (local.get $end) (local.get $at))) (then (return (i32.const 0))))
      (local.set $length (i32.add (i32.shr_u (local.get $tag) (i32.const 2)) (i32.const 1)))
      (if (i32.eq (local.get $bytes) (i32.const 1))
        (then
          (local.set $length (i32.add (i32.and (i32.shr_u (local.get $tag) (i32.const 2)) (i32.const 7)) (i32.const 4)))
          (local.set $distance (i32.or
            (i32.shl (i32.shr_u (local.get $tag) (i32.const 5)) (i32.const 8))
            (i32.load8_u (local.get $at)))))
        (else
          (local.set $distance (i32.load align=1 (local.get $at)))
          (if (i32.eq (local.get $bytes) (i32.const 2))
            (then (local.set $distance (i32.and (local.get $distance) (i32.const 0xffff)))))))
      (local.set $at (i32.add (local.get $at) (local.get $bytes)))
      (if (i32.eqz (local.get $distance)) (then (return (i32.const 0))))
      (if (i32.gt_u (local.get $distance) (i32.sub (local.get $out) (local.get $floor))) (then (return (i32.const 0))))
      (if (i32.gt_u (local.get $length) (i32.sub (local.get $limit) (local.get $out))) (then (return (i32.const 0))))
      (call $repeat (local.get $out) (local.get $distance) (local.get $length))
      (local.set $out (i32.add (local.get $out) (local.get $length)))
      (br $element))
    (unreachable)))
