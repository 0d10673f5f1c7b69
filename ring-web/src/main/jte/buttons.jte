@import io.ringdaemon.web.page.Table
@import io.ringdaemon.web.health.Wording
@import java.util.List
@param List<Table.Action> actions
@param String address
@param String size
@for(var action : actions)<form method="post" action="${address}">
@for(var field : action.fields().entrySet())<input type="hidden" name="${field.getKey()}" value="${field.getValue()}">@endfor
@if(!action.input().isEmpty())<input name="${action.input()}" size="10" required placeholder="${action.object()}" aria-label="${action.object()}"> <button class="${size}">${action.verb()}</button>
@elseif(action.destroys())<button class="danger ${size}">${action.verb()}<span class="vh"> <bdi>${Wording.shown(action.object())}</bdi></span></button>
@else<button class="${size}">${action.verb()} <bdi>${Wording.shown(action.object())}</bdi></button>@endif
</form>@endfor
