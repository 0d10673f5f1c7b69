@import gg.jte.Content
@import io.ringdaemon.web.page.Frame
@param Frame frame
@param String action
@param String purpose
@param Content content
@if(frame.visitor().mayChange())
<form method="post" action="${action}" class="confirm">
${content}
<a class="button" href="${action}">Cancel</a>
</form>
@else
@template.signIn(frame = frame, purpose = purpose)
@endif
