discoveryTests:
- inputPath: ../testdata/service-new.yaml
  result:
  - {name: abort, disabled: true}
  - {name: pause, disabled: true}
  - {name: promote, disabled: true}
  - {name: resume, disabled: true}
  - {name: undo, disabled: true}
- inputPath: ../testdata/service-first-migration.yaml
  result:
  - {name: abort, disabled: true}
  - {name: pause, disabled: false}
  - {name: promote, disabled: false}
  - {name: resume, disabled: true}
  - {name: undo, disabled: true}
- inputPath: ../testdata/service-starting.yaml
  result:
  - {name: abort, disabled: false}
  - {name: pause, disabled: false}
  - {name: promote, disabled: false}
  - {name: resume, disabled: true}
  - {name: undo, disabled: false}
- inputPath: ../testdata/service-paused.yaml
  result:
  - {name: abort, disabled: false}
  - {name: pause, disabled: true}
  - {name: promote, disabled: false}
  - {name: resume, disabled: false}
  - {name: undo, disabled: false}
- inputPath: ../testdata/service-gated.yaml
  result:
  - {name: abort, disabled: false}
  - {name: pause, disabled: false}
  - {name: promote, disabled: false}
  - {name: resume, disabled: true}
  - {name: undo, disabled: false}
- inputPath: ../testdata/service-draining.yaml
  result:
  - {name: abort, disabled: false}
  - {name: pause, disabled: true}
  - {name: promote, disabled: true}
  - {name: resume, disabled: true}
  - {name: undo, disabled: false}
- inputPath: ../testdata/service-released.yaml
  result:
  - {name: abort, disabled: true}
  - {name: pause, disabled: true}
  - {name: promote, disabled: true}
  - {name: resume, disabled: true}
  - {name: undo, disabled: false}
- inputPath: ../testdata/service-held.yaml
  result:
  - {name: abort, disabled: true}
  - {name: pause, disabled: true}
  - {name: promote, disabled: false}
  - {name: resume, disabled: true}
  - {name: undo, disabled: true}
- inputPath: ../testdata/workers-idle.yaml
  result:
  - {name: abort, disabled: true}
  - {name: pause, disabled: true}
  - {name: promote, disabled: true}
  - {name: resume, disabled: true}
  - {name: undo, disabled: true}
- inputPath: ../testdata/workers-gated.yaml
  result:
  - {name: abort, disabled: false}
  - {name: pause, disabled: false}
  - {name: promote, disabled: false}
  - {name: resume, disabled: true}
  - {name: undo, disabled: false}
actionTests:
- action: pause
  inputPath: ../testdata/service-starting.yaml
  expectedOutputPath: ../testdata/service-starting-after-pause.yaml
- action: resume
  inputPath: ../testdata/service-paused.yaml
  expectedOutputPath: ../testdata/service-paused-after-resume.yaml
- action: abort
  inputPath: ../testdata/service-gated.yaml
  expectedOutputPath: ../testdata/service-gated-after-abort.yaml
- action: undo
  inputPath: ../testdata/service-draining.yaml
  expectedOutputPath: ../testdata/service-draining-after-undo.yaml
- action: undo
  inputPath: ../testdata/service-released.yaml
  expectedOutputPath: ../testdata/service-released-after-undo.yaml
- action: promote
  inputPath: ../testdata/service-held.yaml
  expectedOutputPath: ../testdata/service-held-after-promote.yaml
- action: promote
  inputPath: ../testdata/workers-gated.yaml
  expectedOutputPath: ../testdata/workers-gated-after-promote.yaml
- action: promote
  inputPath: ../testdata/service-new.yaml
  expectedErrorMessage: there is nothing to promote; `orlop release status` shows the state
- action: abort
  inputPath: ../testdata/service-first-migration.yaml
  expectedErrorMessage: there is nothing to abort; `orlop release status` shows the state
- action: pause
  inputPath: ../testdata/service-draining.yaml
  expectedErrorMessage: there is nothing to pause; `orlop release status` shows the state
- action: undo
  inputPath: ../testdata/workers-idle.yaml
  expectedErrorMessage: there is nothing to undo; `orlop release status` shows the state
