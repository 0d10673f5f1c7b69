@import io.ringdaemon.web.page.Address
@import io.ringdaemon.web.page.Table
@import io.ringdaemon.web.health.Wording
@import java.util.List
@param List<Table.Action> actions
@param Address address
@param String size
@for(var action : actions)
@if(action.asksFirst())<a class="button danger ${size}" href="${address.with("ask", action.id()).href()}">${action.verb()}…<span class="vh"> <bdi>${Wording.shown(action.object())}</bdi></span></a>
@else<form method="post" action="${address.href()}">
@template.fields(action = action)
@if(!action.input().isEmpty())<input name="${action.input()}" size="10" required placeholder="${action.object()}" aria-label="${action.object()}"> <button class="${size}">${action.verb()}</button>
@else<button class="${size}">${action.verb()} <bdi>${Wording.shown(action.object())}</bdi></button>@endif
</form>@endif
@endfor
