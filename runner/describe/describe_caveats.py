"""Notes that are caveats. Each class has a code of proto/base/messages.tbl, which the description passes on."""


class ChangedRequirement(str):
    code = "changed-requirement"


class OtherPython(str):
    code = "other-python"


class OtherOptions(str):
    code = "other-options"


class OtherVariables(str):
    code = "other-variables"


class UncalledHook(str):
    code = "uncalled-hook"


class ModuleAbove(str):
    code = "module-above"
