#include "textflag.h"

// The kernel calls a handler with the signal in R0, its siginfo_t in R1 and the context in R2, and restores
// all registers afterwards.

TEXT onSignal<>(SB), NOSPLIT|NOFRAME, $0
	MOVD	·handlerPipe(SB), R0
	MOVD	$32, R2 // the size of info
	MOVD	$64, R8 // write
	SVC
	RET

TEXT onFault<>(SB), NOSPLIT|NOFRAME, $0
	MOVW	8(R1), R3 // si_code
	CMP	$0, R3
	BGT	own
	JMP	onSignal<>(SB)
own:
	MOVD	·runtimeHandler(SB), R3
	JMP	(R3)

// func handlers() (onSignal, onFault uintptr)
TEXT ·handlers(SB), NOSPLIT, $0-16
	MOVD	$onSignal<>(SB), R0
	MOVD	R0, onSignal+0(FP)
	MOVD	$onFault<>(SB), R0
	MOVD	R0, onFault+8(FP)
	RET
